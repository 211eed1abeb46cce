"""What corosync runs with: its map (cmap_keys(7)), as ``corosync-cmapctl`` prints it."""

from __future__ import annotations

import re
from collections.abc import Mapping

from kvmha.core import limits
from kvmha.stack.corosync.format_conf import Entry, Section

# What corosync.conf says of the membership and of the daemon itself.
KEYS = ("totem.", "nodelist.", "quorum.", "system.")
NORMAL = "totem.kvmha_normal"  # while kvmha-network-wait has lengthened the consensus timeout
_LINE = re.compile(r"^(\S+) \(\w+\) = (.*)$", re.MULTILINE)
_SECTION = re.compile(r"(\w*[a-z]\w*)\.(?:(\d+)\.)?")  # totem.interface.0.


def values(text: str) -> dict[str, str]:
    """Return the map by its keys, such as ``totem.token``; empty where corosync does not run."""
    return dict(_LINE.findall(text))


def with_normal_timeout(current: Mapping[str, str]) -> dict[str, str]:
    """Return ``values`` with the consensus timeout that returns after a wait for the network."""
    pairs = (pair.partition("=") for pair in current.get(NORMAL, "").split())
    normal = {f"totem.{key}": value for key, _, value in pairs} | {NORMAL: ""}
    return {key: value for key, value in {**current, **normal}.items() if normal.get(key) != ""}


def parse(text: str) -> Section:
    """Return the map as the corosync.conf that would say it."""
    root = Section()
    known = {"": root}
    for path, value in with_normal_timeout(values(text)).items():
        prefix, dot, key = path.rpartition(".")
        _section_at(known, f"{prefix}{dot}").items.append(Entry(key, value))
    return root


def _section_at(known: dict[str, Section], prefix: str) -> Section:
    """Return the section at ``prefix``; ``known`` are all sections by their prefixes."""
    section, place, steps = known[""], "", _SECTION.findall(prefix)
    limits.DEPTH.check(len(steps), "corosync's map")
    for name, number in steps:
        place += f"{name}.{number}."
        if place not in known:
            known[place] = Section(name)
            if name == "interface":  # the map has its number in the prefix alone
                known[place].items.append(Entry("linknumber", number))
            section.items.append(known[place])
        section = known[place]
    return section
