"""Every public function of modules and runners only looks, or converges a plan, or asks first.

Each is called as its own docstring shows it, by the code that a minion uses for that, and what it
does to the machine is recorded (see ``tests.support.tried``).
"""

from __future__ import annotations

import ast
import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests.salt.conftest import MASTER, ROOT, options
from tests.salt.test_loading import OF_THE_MASTER

LOOKS = "Changes nothing"
# What changes something outside of a plan and asks nobody, and why.
FREE = {
    "filesystem.write_test_files": "writes a small file of its own on each cluster filesystem",
    "kvmha_fault.heal": "ends what a drill did; has to work on a node that has lost its pillar",
    "libvirt_domain.record_host": "writes a small file of its own on each cluster filesystem",
    "salt-run kvmha.backup": "writes a backup on the master",
    "salt-run kvmha.backup_vm": "writes a backup, and expires old ones as the pillar says",
    "salt-run kvmha.cancel": "ends a task or a migration; the guest keeps running",
    "salt-run kvmha.unpack": "writes the folder that it is given a name for",
    "salt-run kvmha.deploy": "only runs states, and those converge plans",
    "salt-run kvmha.create_vm": "writes a VM's pillar file; an interruption needs allow",
    "salt-run kvmha.set_vm": "writes a VM's pillar file; an interruption needs allow",
    "salt-run kvmha.clone_vm": "writes a new VM directory, and overwrites nothing",
    "salt-run kvmha.import_vm": "writes a new VM directory, and overwrites nothing",
    "salt-run kvmha.init": "writes a new pillar file on the master",
    "salt-run kvmha.notify": "sends a test message to the recipients in the pillar",
    "salt-run kvmha.prove_backup": "boots a backup in isolation, and records the outcome",
    "salt-run kvmha.report": "writes the files that it is given names for",
    "salt-run kvmha.schema": "writes the file that it is given a name for",
    "salt-run kvmha.snapshot_vm": "adds files to a VM's folder; the guest keeps running",
    "salt-run kvmha.suspend_checks": "sets a node attribute that expires; the guest runs on",
}
# Runners whose work is done by states: tests/unit/jobs tries those.
BY_STATES = {f"salt-run kvmha.{name}" for name in ("deploy", "migration_matrix")}
RUNNER = "salt-run "


@dataclass(frozen=True)
class Function:
    """A public function: its docstring, arguments, and name; ``salt-run NAME`` for a runner's."""

    name: str
    doc: str
    arguments: tuple[str, ...]
    is_decorated: bool

    @property
    def asks(self) -> bool:
        """Whether it wants ``confirm``."""
        return self.is_decorated or "confirm" in self.arguments

    @property
    def previews(self) -> bool:
        """Whether it honours test mode, and takes ``test``."""
        return self.is_decorated or self.applies or "test" in self.arguments

    @property
    def role(self) -> str:
        """Who calls it: a node, the master, or ``salt-run``."""
        module = self.name.partition(".")[0]
        if module.startswith(RUNNER):
            return RUNNER
        return MASTER if module in OF_THE_MASTER else "ha-host1"

    @property
    def words(self) -> list[str]:
        """The arguments of the first call that the docstring shows."""
        for line in self.doc.partition("CLI Example:")[2].splitlines():
            words = shlex.split(line, comments=True)
            name = self.name.removeprefix(RUNNER)
            if name in words:
                after = words[words.index(name) + 1 :]
                return [word for word in after if not word.startswith(("--", "with_pillar"))]
        raise AssertionError(f"{self.name} has no CLI Example")

    @property
    def applies(self) -> bool:
        """Whether it converges a plan."""
        return self.name.endswith("apply")

    @property
    def looks(self) -> bool:
        """Whether it says that it changes nothing."""
        return LOOKS in re.sub(r"\s+", " ", self.doc)


@cache
def functions() -> tuple[Function, ...]:
    """Return all public functions of execution modules and runners."""
    listed = []
    for path in sorted([*ROOT.glob("_modules/*.py"), *ROOT.glob("_runners/*.py")]):
        is_runner = path.parent.name == "_runners"
        module = f"{RUNNER}kvmha" if is_runner else path.stem
        for node in ast.parse(path.read_text(encoding="utf-8")).body:
            if isinstance(node, ast.FunctionDef) and not node.name.startswith("_"):
                arguments = tuple(a.arg for a in [*node.args.args, *node.args.kwonlyargs])
                arguments += (f"*{node.args.vararg.arg}",) if node.args.vararg else ()
                decorated = any("disrupt" in ast.unparse(d) for d in node.decorator_list)
                doc = ast.get_docstring(node) or ""
                listed.append(Function(f"{module}.{node.name}", doc, arguments, decorated))
    return tuple(listed)


def test_each_function_looks_or_applies_or_asks():
    wrong = [
        f"{function.name}: looks={function.looks} applies={function.applies} asks={function.asks}"
        for function in functions()
        if function.looks + (function.applies or function.asks) != (function.name not in FREE)
    ]
    assert not wrong, "\n".join(wrong)


def test_who_asks_can_be_asked_what_would_happen():
    assert not [
        function.name for function in functions() if function.asks and not function.previews
    ]


def test_what_applies_has_a_plan_and_takes_its_digest():
    names = {function.name for function in functions()}
    applying = [function for function in functions() if function.applies]
    assert applying
    assert not [e.name for e in applying if e.name.removesuffix("apply") + "plan" not in names]
    assert not [function.name for function in applying if "expect" not in function.arguments]


def document(example: Any, changed: Any) -> dict[str, Any]:
    """Return a cluster that has what the docstrings' examples name."""
    disk = "/dev/disk/by-id/scsi-lab-"
    data = {"name": "data", "type": "xfs", "device": f"{disk}data", "mount": "/srv/data"}
    group = {
        "name": "vg-vms",
        "devices": [f"{disk}vg"],
        "volumes": [{"name": "db1", "size": "1GiB"}],
    }
    return changed(
        example("networks_pools"),
        {
            "storage.filesystems[1]": data,
            "storage.volume_groups": [group],
            "libvirt.pools[0].volumes[2]": {"name": "seed.qcow2", "size": "1GiB"},
            "monitoring": example("monitoring")["monitoring"],
            "storage.iscsi": example("iscsi")["storage"]["iscsi"],
            "storage.multipath": example("iscsi")["storage"]["multipath"],
        },
    )


def variants(role: str) -> Iterator[tuple[str, list[str]]]:
    """Yield every call that is tried: as documented, in test mode, and without its consent."""
    for function in functions():
        if function.role != role or function.name in BY_STATES:
            continue
        asked = [
            argument
            for argument in function.words
            if not argument.startswith(("confirm=", "test="))
        ]
        if function.looks:
            ends = ["count=1"] if "count" in function.arguments else []
            yield function.name, [*function.words, *ends]
        if function.previews:
            yield function.name, [*function.words, "test=True"]
        if function.asks and not function.applies:
            yield function.name, asked
            yield function.name, [*asked, "confirm=another"]
            if role != RUNNER:  # the simulated cluster plays the confirmed ones
                yield function.name, function.words


@pytest.fixture(scope="module")
def tried(tmp_path_factory, example, changed) -> list[dict[str, Any]]:
    """Return the records of all calls, made where each function is for."""
    folder = tmp_path_factory.mktemp("tried")
    cluster = document(example, changed)
    roles = ("ha-host1", MASTER, RUNNER)
    return [
        record for role in roles for record in trial(folder, cluster, role, list(variants(role)))
    ]


def trial(
    folder: Path,
    cluster: dict[str, Any],
    role: str,
    calls: list[tuple[str, list[str]]],
    **more: Any,
) -> list[dict[str, Any]]:
    """Return the records of ``calls`` by ``role``; ``more`` is for ``tests.support.tried``."""
    (folder / "top.sls").write_text("base: {'*': [kvmha]}")
    (folder / "kvmha.sls").write_text(json.dumps({"kvmha": cluster}))
    own = [(name.removeprefix(RUNNER), arguments) for name, arguments in calls]
    opts = options(folder, MASTER if role == RUNNER else role, {"kvmha": cluster}, test=False)
    opts["pillar_roots"] = {"base": [str(folder)]}
    opts["pki_dir"] = str(folder / "pki")  # Salt 3006 creates it in order to list the minions
    opts["module_dirs"] = [str(ROOT), str(ROOT / "tests/fleet")]  # the last one wins
    opts.update(more.pop("opts", {}))
    asked = {"opts": {key: opts[key] for key in opts}, "document": cluster, "calls": own, **more}
    asked |= {"runners": role == RUNNER, "folders": ["/var/cache/kvmha"]}
    done = subprocess.run(
        [sys.executable, "-W", "ignore", str(ROOT / "tests/support/tried.py")],
        input=json.dumps(asked, default=str),
        env=os.environ | {"PYTHONPATH": f"{ROOT / '_utils'}:{ROOT}"},
        capture_output=True,
        text=True,
        check=False,
    )
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    assert len(lines) == len(own), done.stdout + done.stderr
    return [line | {"role": role} for line in lines]


def did(record: dict[str, Any]) -> bool:
    """Tell whether a call changed something; what repositories offer may be asked for."""
    return bool(
        set(record["programs"]) - {"apt-get update", "apt-get -q update"} or record["files"]
    )


def is_confirmed(record: dict[str, Any]) -> bool:
    """Tell whether a call had its consent, as documented, and was no preview."""
    names = {argument.partition("=")[0] for argument in record["words"]}
    return "confirm" in names and "confirm=another" not in record["words"] and "test" not in names


def test_nothing_changes_without_consent_or_in_test_mode(tried):
    changed = [
        f"{record['function']} {shlex.join(record['words'])[:80]}:"
        f" {record['programs']} {record['files']}"
        for record in tried
        if did(record) and not is_confirmed(record)
    ]
    assert not changed, "\n".join(changed)


def test_who_asks_says_what_would_happen_and_how_to_confirm(tried):
    asking = {function.name for function in functions() if function.asks and not function.applies}
    for record in tried:
        known = asking - {"fencing.test"}  # it answers with a plan
        if record["role"] != RUNNER and record["function"] in known:
            if "test=True" in record["words"]:
                assert "error" not in record, record
            elif not is_confirmed(record):
                assert "not confirmed: this" in record["error"], record
                assert "repeat the command with confirm=" in record["error"], record


def test_what_is_confirmed_is_tried(tried):
    """Else the tests above would hold for functions that do nothing at all."""
    trying = {record["function"]: record["programs"] for record in tried if record["programs"]}
    assert trying["pacemaker.fence"] == ["stonith_admin --reboot ha-host2 --timeout 300"]
    assert "kvmha_drill_cluster.enable_fencing" in trying
