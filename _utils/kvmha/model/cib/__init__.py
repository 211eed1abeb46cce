"""``cib``: Pacemaker's whole configuration as data.

What has a shorthand of its own (VMs, filesystems, fencing) is built from the same words; an
object here with the id of such a one is laid over it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from kvmha.core.immutable import immutable
from kvmha.core.names import VM_PREFIX
from kvmha.model.cib.parts import (
    NvSet,
    ResourceSet,
    Rule,
    identity,
    more,
    nvsets,
    order,
    xml_attribute,
)
from kvmha.model.cib.resources import Resource
from kvmha.model.schema.fields import Scalar, field, parts

_LOC, _COLO, _ORD, _TICK = ("location",), ("colocation",), ("order",), ("ticket",)


@immutable
class Constraint:
    """``cib.constraints[]``: a location, colocation, order or ticket constraint."""

    TAGS: ClassVar[dict[str, str]] = {
        "location": "rsc_location",
        "colocation": "rsc_colocation",
        "order": "rsc_order",
        "ticket": "rsc_ticket",
    }

    kind: str = field("text", "Constraint type.", choices=tuple(TAGS), example="location")
    id: str = field("word", "Constraint id.", xml="@id", example="web-on-first")
    rsc: str | None = xml_attribute("Resource.", "@rsc", "web", (*_LOC, *_COLO, *_TICK))
    rsc_pattern: str | None = xml_attribute(
        "Regular expression that selects resources.", "@rsc-pattern", f"{VM_PREFIX}.*", _LOC
    )
    node: str | None = xml_attribute("Node.", "@node", "ha-host1", _LOC)
    with_rsc: str | None = xml_attribute("Resource to colocate with.", "@with-rsc", "db", _COLO)
    first: str | None = xml_attribute("Resource that acts first.", "@first", "db", _ORD)
    then: str | None = xml_attribute("Resource that acts after `first`.", "@then", "web", _ORD)
    first_action: str | None = xml_attribute("Action of `first`.", "@first-action", "promote", _ORD)
    then_action: str | None = xml_attribute("Action of `then`.", "@then-action", "start", _ORD)
    order_kind: str | None = xml_attribute(
        "Optional, Mandatory or Serialize.", "@kind", "Mandatory", _ORD
    )
    symmetrical: str | None = xml_attribute(
        "Whether the resources stop in reverse order.", "@symmetrical", True, _ORD
    )
    require_all: str | None = xml_attribute(
        "Whether to wait for all instances.", "@require-all", True, _ORD
    )
    ticket: str | None = xml_attribute("Ticket.", "@ticket", "site-a", _TICK)
    loss_policy: str | None = xml_attribute(
        "Action when the ticket is lost: stop, demote, fence or freeze.",
        "@loss-policy",
        "stop",
        _TICK,
    )
    score: str | None = xml_attribute("Score.", "@score", "INFINITY", (*_LOC, *_COLO, *_ORD))
    score_attribute: str | None = xml_attribute(
        "Node attribute to use as the score (legacy).", "@score-attribute", "load", _COLO
    )
    role: str | None = xml_attribute(
        "Role that the constraint applies to.", "@role", "Promoted", _LOC
    )
    rsc_role: str | None = xml_attribute(
        "Role of `rsc`.", "@rsc-role", "Promoted", (*_COLO, *_TICK)
    )
    with_rsc_role: str | None = xml_attribute(
        "Role of `with_rsc`.", "@with-rsc-role", "Started", _COLO
    )
    node_attribute: str | None = xml_attribute(
        "Node attribute that must match on both nodes.", "@node-attribute", "rack", _COLO
    )
    influence: str | None = xml_attribute(
        "Whether `rsc` influences the placement of `with_rsc`.", "@influence", False, _COLO
    )
    resource_discovery: str | None = xml_attribute(
        "Whether to probe for the resource on the node: always, never or exclusive.",
        "@resource-discovery",
        "never",
        _LOC,
    )
    rules: tuple[Rule, ...] = parts("Rules to use instead of `node`.", Rule, "rule", _LOC)
    sets: tuple[ResourceSet, ...] = parts("Resource sets.", ResourceSet, "resource_set")
    lifetime: tuple[Rule, ...] = parts(
        "Rules that limit when the constraint applies.", Rule, "lifetime/rule"
    )
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class CibNode:
    """``cib.nodes[]``: attributes and utilization of a node."""

    name: str | None = xml_attribute("Node name.", "@uname", "ha-host1")
    id: str | None = xml_attribute(
        "Node id in the CIB. Default: the id of the node with this name, in the cluster or in "
        "`nodes`. If there is none, the plan is refused.",
        "@id",
        "1",
    )
    type: str | None = xml_attribute("Node type: member, remote or ping.", "@type", "member")
    description: str | None = xml_attribute(
        "Free-form description.", "@description", "in the cellar"
    )
    score: str | None = xml_attribute("Score of this node for all resources.", "@score", 0)
    attributes: tuple[NvSet, ...] = nvsets("Node attributes.", "instance_attributes", {"rack": "a"})
    utilization: tuple[NvSet, ...] = nvsets("Capacity.", "utilization", {"cpu": 16})
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class FencingLevel:
    """``cib.fencing_levels[]``: fencing devices, tried level by level."""

    id: str | None = identity("fl-ha-host1-1")
    target: str | None = xml_attribute("Node.", "@target", "ha-host1")
    target_pattern: str | None = xml_attribute(
        "Regular expression that selects nodes.", "@target-pattern", "ha-host.*"
    )
    target_attribute: str | None = xml_attribute(
        "Node attribute that selects nodes.", "@target-attribute", "rack"
    )
    target_value: str | None = xml_attribute(
        "Required value of `target_attribute`.", "@target-value", "a"
    )
    index: str | None = xml_attribute("Level number, starting at 1.", "@index", 1)
    devices: tuple[str, ...] = field(
        "word", "Fencing devices.", many=True, xml="@devices", default=(), example=["ipmi1"]
    )
    more: Mapping[str, Scalar] = more()


@immutable
class Tag:
    """``cib.tags[]``: a name for several objects."""

    id: str = field("word", "Tag id.", xml="@id", example="batch")
    objects: tuple[str, ...] = field(
        "word",
        "Ids of the tagged objects.",
        many=True,
        xml="obj_ref@id",
        default=(),
        example=["web"],
    )
    more: Mapping[str, Scalar] = more()


_NEW, _OLD = ("permission",), ("read", "write", "deny")


@immutable
class Permission:
    """``cib.acls[].permissions[]``: a permission; `read`, `write`, `deny` are legacy kinds."""

    TAGS: ClassVar[dict[str, str]] = {
        "permission": "acl_permission",
        "read": "read",
        "write": "write",
        "deny": "deny",
    }

    style: str = field(
        "text",
        "Element type. Use `permission` with Pacemaker 1.1.12 or later.",
        default="permission",
        choices=tuple(TAGS),
        example="permission",
    )
    id: str | None = identity("watch-all")
    kind: str | None = xml_attribute("Access: read, write or deny.", "@kind", "read", _NEW)
    xpath: str | None = xml_attribute("XPath of the target elements.", "@xpath", "/cib")
    reference: str | None = xml_attribute("Id of the target element.", "@reference", "web", _NEW)
    object_type: str | None = xml_attribute(
        "Type of the target elements.", "@object-type", "node", _NEW
    )
    attribute: str | None = xml_attribute(
        "Attribute of the target elements.", "@attribute", "uname"
    )
    description: str | None = xml_attribute(
        "Free-form description.", "@description", "look only", _NEW
    )
    tag: str | None = xml_attribute("Type of the target elements (legacy).", "@tag", "node", _OLD)
    ref: str | None = xml_attribute("Id of the target element (legacy).", "@ref", "web", _OLD)
    more: Mapping[str, Scalar] = more()


_ROLE, _WHO = ("role",), ("target", "group", "user")


@immutable
class Acl:
    """``cib.acls[]``: a role, or a user or group that has roles."""

    TAGS: ClassVar[dict[str, str]] = {
        "role": "acl_role",
        "target": "acl_target",
        "group": "acl_group",
        "user": "acl_user",
    }

    kind: str = field(
        "text",
        "Entry type. `target` is a user; `user` is its legacy name.",
        choices=tuple(TAGS),
        example="role",
    )
    id: str = field("word", "Role id, or name of the user or group.", xml="@id", example="watch")
    name: str | None = xml_attribute(
        "User or group name, if it differs from the id.", "@name", "ops", _WHO
    )
    description: str | None = xml_attribute(
        "Free-form description.", "@description", "may look", _ROLE
    )
    roles: tuple[str, ...] = field(
        "word", "Roles.", many=True, xml="role@id", default=(), example=["watch"], only=_WHO
    )
    role_refs: tuple[str, ...] = field(
        "word", "Roles (legacy).", many=True, xml="role_ref@id", default=(), example=["watch"],
        only=("user",),
    )  # fmt: skip
    permissions: tuple[Permission, ...] = parts("Access permissions.", Permission, "<kind>")
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class SelectedAttribute:
    """``cib.alerts[].select_attributes[]``: a node attribute whose changes trigger the alert."""

    id: str | None = identity("alert-standby")
    name: str | None = xml_attribute("Attribute name.", "@name", "standby")
    more: Mapping[str, Scalar] = more()


@immutable
class Recipient:
    """``cib.alerts[].recipients[]``: a recipient of the alert."""

    id: str | None = identity("mail-ops")
    value: str | None = xml_attribute(
        "Address passed to the alert agent.", "@value", "ops@example.org"
    )
    description: str | None = xml_attribute("Free-form description.", "@description", "operators")
    params: tuple[NvSet, ...] = nvsets("Parameters.", "instance_attributes", {"sender": "ha"})
    meta: tuple[NvSet, ...] = nvsets("Meta attributes.", "meta_attributes", {"timeout": "15s"})
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class Alert:
    """``cib.alerts[]``: an agent that Pacemaker calls on cluster events."""

    id: str = field("word", "Alert id.", xml="@id", example="mail")
    path: str | None = xml_attribute("Path of the alert agent.", "@path", "/usr/local/bin/ha-mail")
    description: str | None = xml_attribute("Free-form description.", "@description", "mails")
    select_nodes: bool = field(
        "boolean", "Send node events.", xml="select/select_nodes!", default=False, example=True
    )
    select_fencing: bool = field(
        "boolean", "Send fencing events.", xml="select/select_fencing!", default=False, example=True
    )
    select_resources: bool = field(
        "boolean",
        "Send resource events.",
        xml="select/select_resources!",
        default=False,
        example=True,
    )
    select_all_attributes: bool = field(
        "boolean",
        "Send changes of all node attributes. Ignored if `select_attributes` is set.",
        xml="select/select_attributes!",
        default=False,
        example=True,
    )
    select_attributes: tuple[SelectedAttribute, ...] = parts(
        "Send changes of these node attributes. Without any `select_` key, all events except "
        "attribute changes are sent.",
        SelectedAttribute,
        "select/select_attributes/attribute",
    )
    params: tuple[NvSet, ...] = nvsets("Parameters.", "instance_attributes", {"debug": 1})
    meta: tuple[NvSet, ...] = nvsets("Meta attributes.", "meta_attributes", {"timeout": "15s"})
    recipients: tuple[Recipient, ...] = parts("Alert recipients.", Recipient, "recipient")
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class Cib:
    """``cib``: Pacemaker's configuration."""

    properties: tuple[NvSet, ...] = nvsets(
        "Cluster properties.",
        "crm_config/cluster_property_set",
        {"cluster-recheck-interval": "5min"},
    )
    nodes: tuple[CibNode, ...] = parts("Nodes.", CibNode, "nodes/node")
    resources: tuple[Resource, ...] = parts("Resources.", Resource, "resources/<kind>")
    constraints: tuple[Constraint, ...] = parts("Constraints.", Constraint, "constraints/<kind>")
    fencing_levels: tuple[FencingLevel, ...] = parts(
        "Fencing levels.", FencingLevel, "fencing-topology/fencing-level"
    )
    acls: tuple[Acl, ...] = parts("Access control lists.", Acl, "acls/<kind>")
    tags: tuple[Tag, ...] = parts("Tags.", Tag, "tags/tag")
    alerts: tuple[Alert, ...] = parts("Alerts.", Alert, "alerts/alert")
    rsc_defaults: tuple[NvSet, ...] = nvsets(
        "Default meta attributes for resources.",
        "rsc_defaults/meta_attributes",
        {"migration-threshold": 3},
    )
    op_defaults: tuple[NvSet, ...] = nvsets(
        "Defaults for operations.", "op_defaults/meta_attributes", {"timeout": "60s"}
    )
    order: tuple[str, ...] = order()

    def property(self, name: str) -> Scalar | None:
        """Return the cluster property ``name`` as it is said, the first set winning, or None."""
        for nvset in self.properties:
            pairs = {pair.name: pair.value for pair in nvset.pairs}
            value = nvset.values.get(name, pairs.get(name))
            if value is not None and nvset.rule is None:
                return value
        return None
