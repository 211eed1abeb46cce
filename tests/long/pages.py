"""A page of the manual, whose commands are typed in the lab."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Mapping
from dataclasses import dataclass, field

import yaml

from lab.model import CHECKOUT


@dataclass(frozen=True)
class Page:
    """The page at ``path``, in which a reader has replaced some texts by their ``own``."""

    path: str
    own: Mapping[str, str] = field(default_factory=dict)

    def blocks(self, heading, language):
        """Return the blocks of code in the section whose heading begins with ``heading``."""
        text = (CHECKOUT / "docs" / self.path).read_text(encoding="utf-8")
        section = text.split(f"\n## {heading}")[1].split("\n## ")[0]
        for theirs, ours in self.own.items():
            section = section.replace(theirs, ours)
        found = re.findall(rf"```{language}\n(.*?)```", section, re.DOTALL)
        return [textwrap.dedent(block) for block in found]

    def pillar(self, heading):
        """Return the only block of YAML in a section."""
        (block,) = self.blocks(heading, "yaml")
        return yaml.safe_load(block)

    def follow(self, story, heading, block=0):
        """Type a block of commands, each where its prompt says; return what they have printed."""
        lines = re.findall(r"(?m)^([\w-]*)# (.+)", self.blocks(heading, "console")[block])
        assert lines, f"{self.path} has no command under {heading}"
        return "".join(typed(story, command, host) for host, command in lines)


def typed(story, command, host=""):
    """Return what ``command`` prints on ``host``, or on the master.

    It must succeed, except for a plan that lacks a permission.
    """
    machine = story.lab.node(host) if host else story.lab.master
    done = machine.run(f"exec 2>&1; PATH=$PATH:{CHECKOUT}/_bin; {command}", check=False)
    print(f"{host}# {command}  ({done.seconds:.0f} s)\n{done.stdout}", flush=True)
    asks = command == "kvmha plan" and "This needs permission" in done.stdout
    assert done.returncode == asks, done.stdout
    return done.stdout
