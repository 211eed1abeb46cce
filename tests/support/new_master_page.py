"""The commands of docs/how-to/new-master.md, typed on a master and its nodes."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Protocol

from kvmha.core.wait import eventually
from tests.conftest import ROOT

PAGE = (ROOT / "docs/how-to/new-master.md").read_text(encoding="utf-8")
_COMMAND = re.compile(r"^# (.+?)(?: +# (on|for) each node)?$", re.MULTILINE)


class Site(Protocol):
    """A master and its ``nodes``. A command returns its output, and fails the test if it fails."""

    nodes: Sequence[str]

    def on_master(self, command: str) -> str: ...

    def on_node(self, node: str, command: str) -> str: ...


def commands(heading: str) -> Iterator[tuple[str, str]]:
    """Yield each command of a section, with ``on`` or ``for`` if it is typed for each node."""
    section = PAGE.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    for block in re.findall(r"```console\n(.*?)```", section, re.DOTALL):
        yield from _COMMAND.findall(re.sub(r"\\\n> +", "", block))


def follow(site: Site, heading: str) -> dict[str, str]:
    """Type a section, and compare fingerprints as it says; return what the master printed."""
    printed, fingerprints = {}, {}
    for command, each in commands(heading):
        if not each:
            printed[command] = site.on_master(command)
        for node in site.nodes if each else ():
            if each == "on":
                output = site.on_node(node, command)
                if "key.finger" in command:
                    fingerprints[node] = output.split()[-1].replace(":", "")
            elif "sha256sum" in command:
                _await_key(site, node)
                output = site.on_master(command.replace("ha-host1", node))
                assert output.split()[0] == fingerprints[node]
            else:
                site.on_master(f"echo y | {command.replace('ha-host1', node)}")
    return printed


def _await_key(site: Site, node: str) -> None:
    def missing() -> str:
        waiting = site.on_master("ls /etc/salt/pki/master/minions_pre || true").split()
        return "" if node in waiting else f"{node} has not sent its key"

    eventually(missing, timeout=300, interval=1)
