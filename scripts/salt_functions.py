"""The public functions of the Salt modules, read from their source: no Salt is needed."""

from __future__ import annotations

import ast
import re
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# Execution functions that only states and jobs call, beside the pairs of ``plan`` and ``apply``.
HELPERS_OF_STEPS = {
    "filesystem.write_test_files",
    "kvmha.layout",
    "kvmha.members_missing",
    "kvmha_job.act",
    "kvmha_job.look",
    "kvmha_job.task",
    "kvmha_master.layout",
    "kvmha_observe.acts_for_cluster",
    "libvirt_domain.record_host",
    "libvirt_migration.identity",
    "sbd.header_missing",
}


@dataclass(frozen=True)
class Module:
    """A file of Salt functions; ``name`` is the name under which Salt loads it."""

    name: str
    path: Path
    tree: ast.Module

    @property
    def functions(self) -> list[ast.FunctionDef]:
        """The functions that Salt offers."""
        defined = (node for node in self.tree.body if isinstance(node, ast.FunctionDef))
        return [node for node in defined if not node.name.startswith("_")]


def modules(folder: str) -> list[Module]:
    """Return the modules in ``folder``, such as ``_runners``, that define public functions."""
    every = []
    for path in sorted((ROOT / folder).glob("*.py")):
        source = path.read_text(encoding="utf-8")
        virtual = re.search(r'^__virtualname__ = "(\w+)"', source, re.MULTILINE)
        every.append(Module(virtual[1] if virtual else path.stem, path, ast.parse(source)))
    return [module for module in every if module.functions]


def is_step(name: str) -> bool:
    """Return True if the execution function ``name`` is a step of a deployment, or serves one."""
    return name in HELPERS_OF_STEPS or bool(re.search(r"[._](plan|apply)$", name))
