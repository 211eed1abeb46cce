"""What a change takes out of a CIB: what was ours and is not any more, and what never was."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.stack.pacemaker.cib import thresholds
from kvmha.stack.pacemaker.cib.about import dependents
from kvmha.stack.pacemaker.cib.address import address
from kvmha.stack.pacemaker.cib.document import LEASE_TIES, SBD_BRIDGE, DesiredCib
from kvmha.stack.pacemaker.cib.edits import Edits
from kvmha.stack.pacemaker.cib.ids import REFERENCES
from kvmha.stack.pacemaker.cib.match import (
    RESOURCES,
    SETS,
    is_conditional,
    is_plain,
    pair_key,
    pairs_by_name,
    plain_sets,
    same_pair,
)
from kvmha.stack.pacemaker.cib.spelling import name_key
from kvmha.stack.pacemaker.cib.unmanaged import Extra, extras, orphans
from kvmha.stack.pacemaker.options import CLUSTERS_OWN

OPTION_SECTIONS = ("crm_config", "rsc_defaults", "op_defaults")
_NAMING = ("rsc", "with-rsc", "first", "then", "template", "id-ref", "reference")


class Removal(Edits):
    """Takes out of a CIB what is not to be in it. ``tree`` is what is wanted, as written here."""

    def __init__(self, root: Any, desired: DesiredCib, tree: Any) -> None:
        super().__init__(root, desired)
        self.tree = tree
        self.first_levels_before = self.first_levels()

    def clear(self) -> None:
        """Remove what we said once and do not say now; do with the rest as the pillar says."""
        for former in self.desired.former:
            if not former.beside or self.fence_devices(former.beside):
                self.drop_former(former.owner, former.tag, former.name, former.value)
        self.drop_families()
        for device in self.fence_devices(self.desired.own_fence_agent):
            if device not in self.claims:
                self.drop_levels_with(device.get("id"), self.first_levels_before)
                self.drop_gone(device.get("id"))
        for identity in self.desired.gone:
            self.drop_gone(identity)
        defaults = thresholds.claim(self)
        if self.desired.unmanaged != "keep":
            self.clear_unmanaged()
        thresholds.apply(self, defaults)  # only now is it known which other values stay

    def clear_unmanaged(self) -> None:
        """Report or remove the elements that the pillar does not describe."""
        for extra in list(extras(self.configuration, self.claims)):
            if not self.is_aside(extra.element):
                self.extra(extra)
        if self.desired.unmanaged == "remove":
            for orphan in orphans(self.configuration, self.claims):
                self.delete(orphan)

    def is_aside(self, element: Any) -> bool:
        """Tell whether a resource, or what is said of nothing but such, is left to another step."""
        if element.tag == "expression":
            return element.get("attribute") in self.desired.aside
        if element.get("id", "").startswith(LEASE_TIES) and not self.goes_with_another(element):
            return True
        ids = {element.get("id")} if element.tag in RESOURCES else dependents(element)
        return bool(ids) and ids <= self.desired.aside

    def keep_initial(self) -> None:
        """Leave ``initial`` parameters of the resources that are there as they are."""
        marks = self.configuration.findall(f"crm_config/*/nvpair[@name='{SBD_BRIDGE}']")
        self.claims |= {mark: mark for mark in marks}
        for identity, name in (*self.desired.initial, *(self.desired.bridged if marks else ())):
            current, desired = self.ids.get(identity), self.in_tree(identity)
            if current is None or desired is None:
                continue
            path = f"instance_attributes/nvpair[@name='{name}']"
            self.claims |= {pair: pair for pair in current.findall(path)}
            for pair in desired.findall(path):
                nvset = pair.getparent()
                nvset.remove(pair)
                if not len(nvset):
                    desired.remove(nvset)

    def keep_properties(self) -> None:
        """Let ``defaults`` give way to an administrator's values, unless those are removed."""
        for name, ours in self.desired.defaults.items():
            path = f"crm_config/*/nvpair[@name='{name}']"
            for pair in self.configuration.iterfind(path):
                if pair.get("value") in ours:
                    self.claims[pair] = pair
                elif self.desired.unmanaged != "remove":
                    for default in self.tree.findall(path):
                        default.getparent().remove(default)

    def in_tree(self, identity: str) -> Any:
        """Return the resource of ours with this id, or None."""
        return self.resources.get(identity)

    @functools.cached_property
    def resources(self) -> dict[str, Any]:
        """The resources that are wanted, by their ids."""
        elements = self.tree.iterfind("resources//*")
        return {element.get("id"): element for element in elements if element.tag in RESOURCES}

    def drop_former(self, owner: str, tag: str, name: str, value: str | None) -> None:
        """Remove a pair that has the value we once gave it, unless it is wanted."""
        option = owner in OPTION_SECTIONS
        home = self.configuration.find(owner) if option else self.ids.get(owner)
        desired = self.tree.find(owner) if option else self.in_tree(owner)
        key = (tag, name_key(tag, name))
        pairs = () if home is None else pairs_by_name(plain_sets(home, tag, ())).get(key, ())
        if pairs and desired is not None and key in pairs_by_name(desired.findall(tag)):
            return
        for pair in pairs:
            if value is None or same_pair(pair, pair.get("value") or "", value, self.desired.types):
                self.delete(pair)

    def drop_families(self) -> None:
        """Remove constraints that only we can have made and that are no longer wanted."""
        section = self.configuration.find("constraints")
        desired_ids = {constraint.get("id") for constraint in self.tree.iterfind("constraints/*")}
        if section is None or not self.desired.families:
            return
        for element in list(section):
            identity = element.get("id") or ""
            is_former = identity not in desired_ids and identity.startswith(self.desired.families)
            if is_former and not self.is_aside(element):
                self.delete(element)

    def drop_gone(self, identity: str) -> None:
        """Remove a resource with its constraints, unless one of them says that others need it."""
        element = self.ids.get(identity)
        if element is None or element.tag not in RESOURCES:
            return
        # Of a resource that sets an attribute of its own name there may be conditions.
        for condition in self.configuration.xpath("//expression[@attribute=$it]", it=identity):
            self.delete(condition)
        naming = self.configuration.xpath(
            "constraints/*[descendant-or-self::*/@*[. = $it]]", it=identity
        )
        for other in naming:
            if dependents(other) != {identity}:
                message = f"is still needed: {address(other)}"
                hint = "first remove the objects that depend on it"
                self.problem(address(element), message, hint, "CIB_RESOURCE_NEEDED")
                return
        for own in naming:
            self.delete(own)
        self.drop_levels_with(identity, self.first_levels())
        self.delete(element)

    def fence_devices(self, agent: str) -> list[Any]:
        """Return the CIB's fence devices that use ``agent``."""
        path = "resources/primitive[@class='stonith'][@type=$it]"
        return list(self.configuration.xpath(path, it=agent))

    def first_levels(self) -> dict[str | None, str]:
        """Return the devices of each node's first fencing level."""
        levels = self.configuration.iterfind("fencing-topology/fencing-level[@index='1']")
        return {level.get("target"): level.get("devices") for level in levels}

    def drop_levels_with(self, device: str, first_levels: Mapping[str | None, str]) -> None:
        """Remove the fencing levels of a device, and the default levels that were behind it.

        Those have one device each and are not in the pillar. Alone, they would only keep Pacemaker
        from trying other devices, such as the watchdog.
        """
        levels = self.configuration.findall("fencing-topology/fencing-level")
        targets = {target for target, devices in first_levels.items() if devices == device}
        for level in levels:
            devices = level.get("devices", "").split(",")
            is_default = level.get("target", "") in targets and level not in self.claims
            if device in devices or (is_default and len(devices) == 1):
                self.delete(level)

    def drop_former_agent(self, current: Any, desired: Any) -> None:
        """Remove the parameters of a fencing device's old agent, which mean nothing to the new."""
        if desired.get("class") != "stonith" or current.get("type") == desired.get("type"):
            return
        wanted = desired.xpath("instance_attributes/nvpair/@name")
        for pair in current.findall("instance_attributes/nvpair[@name]"):
            if pair.get("name") not in wanted and not pair.get("name").startswith("pcmk_"):
                self.delete(pair)

    def drop_rivals(self, current: Any, desired: Any) -> None:
        """Remove values that would count in the place of those that the pillar says.

        A name has one value in a set, and one in all the sets of an object that always apply.
        """
        if current.tag in SETS:
            current_sets, desired_sets = [current], [desired]
        else:
            always = [nvset for nvset in desired if nvset.tag in SETS and not is_conditional(nvset)]
            desired_sets = [nvset for nvset in always if not is_plain(nvset)]
            if not desired_sets:
                return
            current_sets = [
                nvset for nvset in current if nvset.tag in SETS and not is_conditional(nvset)
            ]
        names = pairs_by_name(desired_sets).keys()
        for nvset in current_sets:
            for pair in nvset.findall("nvpair"):
                is_clusters = current.tag == "crm_config" and pair.get("name") in CLUSTERS_OWN
                if pair not in self.claims and not is_clusters and pair_key(pair) in names:
                    self.delete(pair)

    def extra(self, extra: Extra) -> None:
        """Do with what is beside ours as the pillar says."""
        element, name = extra.element, extra.attribute
        if self.desired.unmanaged != "remove" or not extra.removable:
            place = f"{address(element)}@{name}" if name else address(element)
            self.notes.append(f"{place} is in the cluster but not in the pillar: kept")
            if extra.removable and not self.goes_with_another(element):
                self.kept.append(place)
        elif name:
            self.delete_attribute(element, name)
        elif not self.is_needed(element):
            self.delete(element)

    def goes_with_another(self, element: Any) -> bool:
        """Tell whether a constraint, or a condition, is about unmanaged resources alone."""
        names = dependents(element) if element.getparent().tag == "constraints" else set()
        if element.tag == "expression":
            names = {element.get("attribute")} & self.ids.keys()
        return bool(names) and not any(self.ids.get(name) in self.claims for name in names)

    def is_needed(self, element: Any) -> bool:
        """Note a problem when the pillar names what it does not describe, and so removes."""
        for part in element.iter("*"):
            naming = None if part.tag in REFERENCES else self.named.get(part.get("id"))
            if naming is not None:
                message = f"refers to {part.get('id')}, which unmanaged: remove would delete"
                hint = f"add {part.get('id')} to the pillar, or remove this reference"
                self.problem(address(naming), message, hint, "CIB_CONTRADICTION")
                return True
        return False

    @functools.cached_property
    def named(self) -> dict[str | None, Any]:
        """Ids that the pillar names outside of what has them, and the element that does."""
        return {name: element for element in self.tree.iter("*") for name in _names(element)}


def _names(element: Any) -> Iterator[str]:
    if element.tag in REFERENCES:
        yield element.get("id")
    yield from filter(None, map(element.get, _NAMING))
    yield from filter(None, element.get("devices", "").split(","))
