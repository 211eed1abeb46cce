"""A VM's new name in paths, in its domain XML and in the CIB. A second pass changes nothing."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.names import VM_PREFIX, vm_resource
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import QEMU_LOGS

_REFERENCES = ("id", "id-ref", "rsc", "with-rsc", "first", "then", "reference", "attribute")
_PRIMITIVES = "configuration/resources//primitive[@id=$vm or @id=$up]"
_CONSTRAINTS = "configuration/constraints/*[.//@*[.=$vm or .=$up]]"


@immutable
class Substitution:
    """The VM ``old`` becomes ``new``, and so do its folders on ``mounts``."""

    old: str
    new: str
    mounts: Sequence[str]

    def in_paths(self, text: str) -> str:
        """Return ``text`` with the new paths of the folders, and of files named after the VM."""
        old, new, home = self.old, self.new, self.mounts[0]
        whole = r"(?![\w.-])"
        paths = [
            (f"{home}/{old}/{old}.xml", whole, f"{home}/{new}/{new}.xml"),
            (f"{home}/{old}/{old}_VARS.", "", f"{home}/{new}/{new}_VARS."),
            (f"{QEMU_LOGS}/{old}-serial.log", whole, f"{QEMU_LOGS}/{new}-serial.log"),
            *((f"{mount}/{old}", whole, f"{mount}/{new}") for mount in self.mounts),
        ]
        for before, end, after in paths:
            text = after.join(re.split(rf"(?<![\w./-]){re.escape(before)}{end}", text))
        return text

    def in_domain(self, text: str, where: str) -> str:
        """Return the domain XML ``text``, the content of ``where``, for the new name."""
        root = domain.parse(self.in_paths(text), where=where)
        root.find("name").text = self.new
        return domain.render(root)

    def in_cib(self, root: Any) -> None:
        """Rename the VM's resources in the CIB ``root``; they keep all settings and constraints."""
        resources = {"vm": vm_resource(self.old), "up": f"up-{self.old}"}
        word = re.compile(rf"(?<![^-])({VM_PREFIX}|up-){re.escape(self.old)}(?![^-.])")
        ids = {
            old: word.sub(rf"\g<1>{self.new}", old)
            for owner in root.xpath(f"{_PRIMITIVES} | {_CONSTRAINTS}", **resources)
            for old in owner.xpath("descendant-or-self::*[not(self::resource_ref)]/@id")
        }
        for pair in root.xpath(f"{_PRIMITIVES}//nvpair[@value]", **resources):
            pair.set("value", ids.get(pair.get("value")) or self.in_paths(pair.get("value")))
        for element in root.iterfind("configuration//*"):
            for key in (key for key in _REFERENCES if element.get(key) in ids):
                element.set(key, ids[element.get(key)])
