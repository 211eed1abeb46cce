"""What ``test_restore_and_proof`` does on its host: ``python -m`` this, PILLAR FUNCTION WORDS."""

from __future__ import annotations

import itertools
import json
import os
import shutil
import sys
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.stack.vm_backup.proof import proof
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.source import find
from kvmha.stack.vm_backup.take import take
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt.client import Libvirt
from tests.support.real.disks import run
from tests.support.real.saved_vms import Site, tree


def deploy(site: Site, vm: str) -> str:
    return site.deploy(vm).text()


def back_up(site: Site, vm: str, name: str, parent: str = "") -> str:
    return str(site.back_up(vm, name, parent))


def back_up_running(site: Site, vm: str) -> list[bool]:
    """Make a backup as kvmha does; return for each disk whether it is incremental."""
    take.back_up(site.here, vm)
    return [disk.is_incremental for disk in find(site.here.cluster, vm).disks]


def restore(site: Site, vm: str, to: str = "") -> dict[str, Any]:
    return site.restore(vm, to=to)


def prove(site: Site, vm: str, backup: str = "") -> dict[str, Any]:
    """Return the proofs in the history afterwards."""
    attempt = proof.prove(site.here, vm, backup)
    proofs = store.history(site.here.cluster, site.here.vm(vm)).proofs
    assert proofs.last == attempt
    return to_dict(proofs)


def domains(_site: Site) -> list[str]:
    return list(Libvirt(Runner()).domains())


def kill_each_step(site: Site, vm: str, to: str = "") -> list[str]:
    """Kill a restore before each change to a disk, and repeat it; return what each kill left."""
    folder, spare = site.folder(to or vm), site.folder("spare")

    def state() -> dict[str, str]:
        return {file: digest for file, digest in tree(folder).items() if file[0] != "."}

    def reset() -> None:
        shutil.rmtree(folder, ignore_errors=True)
        run("cp", "-a", str(spare), str(folder))

    folder.mkdir(exist_ok=True)
    run("cp", "-a", str(folder), str(spare))
    old = state()
    site.restore(vm, to=to)
    new, left = state(), []
    for step in itertools.count(1):
        reset()
        if not _is_killed(step, lambda: site.restore(vm, to=to)):
            break
        xml, now = folder / f"{folder.name}.xml", state()
        is_barred = xml.exists() and domain.is_unfinished(xml.read_text())
        left.append(
            "barred" if is_barred else "old" if now == old else "new" if now == new else "?"
        )
        site.restore(vm, to=to)
        assert state() == new and not any(folder.glob(".*.restored")), step
    shutil.rmtree(spare)
    return left


def _is_killed(step: int, work: Callable[[], object]) -> bool:
    """Do ``work`` in a process that ends, without cleaning up, before change number ``step``."""
    if child := os.fork():
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        assert status in (0, 9)
        return bool(status)
    steps, own = itertools.count(1), os.getpid()

    def on_event(event: str, _arguments: object) -> None:
        if os.getpid() != own:  # the forks that become programs inherit the hook
            return
        if event in ("os.rename", "os.remove", "os.rmdir", "os.mkdir") and next(steps) == step:
            os._exit(9)

    sys.addaudithook(on_event)
    try:
        work()
    except Exception:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


if __name__ == "__main__":
    pillar, function, *words = sys.argv[1:]
    print(json.dumps(globals()[function](Site(json.loads(Path(pillar).read_text())), *words)))
