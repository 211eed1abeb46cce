"""``cib.resources``: primitives, templates, and what holds primitives."""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar

from kvmha.core.immutable import immutable
from kvmha.model.cib.parts import NvSet, Op, identity, more, nvsets, order, xml_attribute
from kvmha.model.schema.fields import RECURSIVE, Scalar, field, part, parts


@immutable
class Container:
    """``cib.resources[].container``: the container that a bundle runs."""

    TAGS: ClassVar[dict[str, str]] = {"podman": "podman", "docker": "docker", "rkt": "rkt"}

    kind: str = field("text", "Technology.", choices=tuple(TAGS), example="podman")
    image: str | None = xml_attribute("Image.", "@image", "localhost/web:1")
    replicas: str | None = xml_attribute("Number of instances.", "@replicas", 3)
    replicas_per_host: str | None = xml_attribute(
        "Maximum instances per node.", "@replicas-per-host", 1
    )
    promoted_max: str | None = xml_attribute("Number of promoted instances.", "@promoted-max", 1)
    masters: str | None = xml_attribute("Number of promoted instances (legacy).", "@masters", 1)
    network: str | None = xml_attribute(
        "Network passed to the container runtime.", "@network", "host"
    )
    run_command: str | None = xml_attribute(
        "Command to run.", "@run-command", "/usr/sbin/pacemaker-remoted"
    )
    options: str | None = xml_attribute(
        "Extra options for the container runtime.", "@options", "--log-driver=journald"
    )
    more: Mapping[str, Scalar] = more()


@immutable
class PortMapping:
    """``cib.resources[].network.ports[]``: a port forwarded to a bundle."""

    id: str | None = identity("web-http")
    port: str | None = xml_attribute("Port.", "@port", 80)
    internal_port: str | None = xml_attribute("Port inside the container.", "@internal-port", 8080)
    range: str | None = xml_attribute("Range of ports.", "@range", "8000-8010")
    more: Mapping[str, Scalar] = more()


@immutable
class BundleNetwork:
    """``cib.resources[].network``: addresses of a bundle."""

    ip_range_start: str | None = xml_attribute(
        "First address.", "@ip-range-start", "192.168.56.210"
    )
    control_port: str | None = xml_attribute(
        "Pacemaker Remote port inside the container.", "@control-port", 3121
    )
    host_interface: str | None = xml_attribute(
        "Interface for the addresses.", "@host-interface", "eth0"
    )
    host_netmask: str | None = xml_attribute("Prefix length of the addresses.", "@host-netmask", 24)
    add_host: str | None = xml_attribute("Add the replicas to /etc/hosts.", "@add-host", True)
    ports: tuple[PortMapping, ...] = parts("Ports.", PortMapping, "port-mapping")
    more: Mapping[str, Scalar] = more()


@immutable
class StorageMapping:
    """``cib.resources[].storage[]``: a host directory mounted in a bundle."""

    id: str | None = identity("web-root")
    source_dir: str | None = xml_attribute("Directory on the host.", "@source-dir", "/srv/web")
    source_dir_root: str | None = xml_attribute(
        "Host directory with one subdirectory per replica.", "@source-dir-root", "/srv/web"
    )
    target_dir: str | None = xml_attribute(
        "Directory inside the container.", "@target-dir", "/var/www"
    )
    options: str | None = xml_attribute("Mount options.", "@options", "rw")
    more: Mapping[str, Scalar] = more()


_AGENTS, _BUNDLE = ("primitive", "template"), ("bundle",)
_HOLDERS = ("group", "clone", "master", "bundle")


@immutable
class Resource:
    """``cib.resources[]``: a primitive, template, group, clone or bundle."""

    TAGS: ClassVar[dict[str, str]] = {
        "primitive": "primitive",
        "group": "group",
        "clone": "clone",
        "master": "master",
        "bundle": "bundle",
        "template": "template",
    }

    id: str = field("word", "Resource id.", xml="@id", example="web-ip")
    kind: str = field(
        "text",
        "Resource type. `master` is the legacy name for a clone with `promotable`.",
        default="primitive",
        choices=tuple(TAGS),
        example="group",
    )
    agent: str | None = xml_attribute(
        "Resource agent: class, provider and type.",
        "@class:provider:type",
        "ocf:heartbeat:IPaddr2",
        _AGENTS,
    )
    template: str | None = xml_attribute(
        "Template to inherit from.", "@template", "vm", ("primitive",)
    )
    description: str | None = xml_attribute(
        "Free-form description.", "@description", "the web server's address"
    )
    params: tuple[NvSet, ...] = nvsets(
        "Parameters of the agent.", "instance_attributes", {"ip": "192.168.56.200"}
    )
    meta: tuple[NvSet, ...] = nvsets("Meta attributes.", "meta_attributes", {"priority": 10})
    utilization: tuple[NvSet, ...] = nvsets(
        "Node capacity that the resource uses.", "utilization", {"cpu": 2}, _AGENTS
    )
    ops: tuple[Op, ...] = parts("Operations.", Op, "operations/op", _AGENTS)
    ops_id: str | None = xml_attribute(
        "Id of the list of operations.", "operations@id", "web-ops", _AGENTS, blank=False
    )
    ops_ref: str | None = xml_attribute(
        "Id of another list of operations to reuse.",
        "operations@id-ref",
        "web-ops",
        _AGENTS,
        blank=False,
    )
    container: Container | None = part("Container of the bundle.", Container, "<kind>", _BUNDLE)
    network: BundleNetwork | None = part("Addresses.", BundleNetwork, "network", _BUNDLE)
    storage: tuple[StorageMapping, ...] = parts(
        "Host directories to mount in the container.",
        StorageMapping,
        "storage/storage-mapping",
        _BUNDLE,
    )
    members: tuple[Resource, ...] = parts(
        "Member resources, in order.", "Resource", "<kind>", _HOLDERS
    )
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


RECURSIVE["Resource"] = Resource
