"""How to reach the consoles of a VM: ``salt-run kvmha.console``.

Salt carries no terminal and no screen. The command ``kvmha`` opens them by ssh: see ``opening``.
"""

from __future__ import annotations

import base64
import shlex
from collections.abc import Mapping
from typing import Any

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import own_path
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.operations.vm.console.format_screenshot import as_png
from kvmha.operations.vm.console.on_node import Consoles, consoles
from kvmha.stack.node_calls import SYNC, vm_named

_PURPOSES = {
    "serial": "serial console (leave it with Ctrl-])",
    "log": "serial output (this VM's console takes no input)",
    "viewer": "screen",
    "tunnel": "screen, for any viewer at localhost:5900",
}


def console(master: Master, vm: str, screenshot: str = "") -> dict[str, Any]:
    """Return the ``host`` of ``vm``, its serial ``output``, and the ``commands`` to connect."""
    vm_named(master.cluster(None)[1], vm)
    path = own_path(master.opts, screenshot)
    focus = Focus((vm,)).asking(consoles, vm, bool(path))
    job = Job.begin(master, f"the console of {vm}", test=True, needs=BASIC, focus=focus)
    if not (hosts := job.heard_hosts(vm)):
        if not job.snapshot.quorate_view:
            refuse(job.snapshot.unknown(Aspect.HYPERVISOR))
        raise Refused(f"{vm} is not running", hint=f"salt-run kvmha.explain {vm}")
    found = job.ask(hosts[0], consoles, vm, bool(path))
    if path:
        png = picture(master.opts, job.nodes.minions[hosts[0]], found)
        upkeep(Upkeep.OUTPUT, lambda: files.write(path, png, mode=0o600))
    output = [printable.line(line) for line in found.output]
    return {
        "host": hosts[0],
        "output": output,
        "commands": commands(vm, hosts[0], found),
        "screenshot": path,
    }


def picture(opts: Mapping[str, Any], minion: str, found: Consoles) -> bytes:
    """Return the screenshot that ``minion`` has sealed for the master with ``opts``."""
    keys = Keys.of_master(opts).with_minion(opts, minion)
    try:
        return as_png(base64.b64decode(keys.unseal(found.png)))
    except (KvmhaError, TypeError, ValueError) as error:
        hint = f"after an upgrade, {SYNC}"
        raise KvmhaError(f"{minion}: invalid response: {error}", hint=hint) from None


def commands(vm: str, host: str, found: Consoles) -> dict[str, str]:
    """Return what to type. What the node has answered is quoted for both shells."""
    ssh, words = f"root@{host}", {}
    if found.is_interactive:
        words["serial"] = ["ssh", "-t", ssh, "virsh", "console", vm]
    elif found.log:
        words["log"] = ["ssh", ssh, shlex.join(["tail", "-f", "--", found.log])]
    if found.screen:
        words["viewer"] = ["virt-viewer", "--connect", f"qemu+ssh://{ssh}/system", vm]
        words["tunnel"] = ["ssh", "-N", "-L", f"5900:{found.address}", ssh]
    return {purpose: printable.line(shlex.join(argv)) for purpose, argv in words.items()}


def text(answer: Mapping[str, Any]) -> str:
    """Return the answer of ``console`` for people."""
    if answer["screenshot"]:
        return f"wrote {answer['screenshot']}"
    lines = [f"| {line}" for line in answer["output"]]
    for purpose, command in answer["commands"].items():
        lines += [f"{_PURPOSES[purpose]}:", f"  {command}"]
    return "\n".join(lines) or "This VM has neither a serial console nor a screen."
