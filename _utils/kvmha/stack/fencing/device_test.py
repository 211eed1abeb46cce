"""Trying a fence device before the cluster relies on it. Nothing is fenced.

The agent's monitor action proves the login, but not the right to cut the power.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Any

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.secrets import scrubbed
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.pacemaker.cib.document import DesiredCib, view
from kvmha.stack.pacemaker.cib.merge import merge
from kvmha.stack.resources.fencing import resource_id

HINT = "correct fencing.devices or the device itself; fencing was not changed"
_SECONDS = 60  # as for the start of its resource
_OFF = 2  # exit status of the action "status"


def try_changed(
    runner: Runner, spec: ClusterSpec, cib: str, desired: DesiredCib, *, replacing_sbd: bool = False
) -> dict[str, str]:
    """Try the devices that ``desired`` adds to ``cib`` or changes; return each one's error, or "".

    A device that provides unfencing is left out: it fails until Pacemaker has used it.
    For ``replacing_sbd``, all others are tried, and such a device must be in ``cib`` already.
    """
    old, new = view(cib), view(merge(cib, desired).text)
    tests, untried, most = {}, {}, 1
    for device in spec.fencing.devices:
        path = f"configuration/resources//primitive[@id='{resource_id(device.name)}']"
        before, after = old.find(path), new.find(path)
        if after is None:
            continue
        is_changed = before is None or list(_calls(before)) != list(_calls(after))
        if after.xpath("meta_attributes/nvpair[@value='unfencing']"):
            if is_changed and replacing_sbd:
                untried[device.name] = "it cannot be tried; deploy it before you remove fencing.sbd"
        elif is_changed or replacing_sbd:
            tests[device.name] = partial(_try, runner, after)
            most = max(most, 1 + len(device.ports))
    return dict.fromkeys(tests, "") | at_once(tests, most * _SECONDS + 5)[1] | untried


def _calls(primitive: Any) -> Iterator[tuple[str, Mapping[str, str]]]:
    """Yield program and input for the device's monitor, and for the status of each of its ports."""
    pairs = primitive.iterfind("instance_attributes/nvpair[@name]")
    params = {pair.get("name"): pair.get("value", "") for pair in pairs}
    own = {name: value for name, value in params.items() if not name.startswith("pcmk_")}
    monitor = own | {"action": params.get("pcmk_monitor_action", "monitor")}
    agent = primitive.get("type", "")
    if not agent.startswith("fence_"):
        yield "fence_legacy", monitor | {"plugin": agent}
        return
    yield agent, monitor
    status = own | {"action": params.get("pcmk_status_action", "status")}
    for entry in filter(None, params.get("pcmk_host_map", "").split(";")):
        yield agent, {params.get("pcmk_host_argument", "port"): entry.partition(":")[2]} | status


def _try(runner: Runner, primitive: Any) -> None:
    for program, arguments in _calls(primitive):
        action = arguments["action"]
        if action not in ("monitor", "status", "list"):  # any other might cut the power
            continue
        lines = [f"{name}={value}" for name, value in arguments.items() if name != "action"]
        # Last, so that no other line can replace it.
        text = "\n".join([*lines, f"action={action}", ""])
        ok = (0, _OFF) if action == "status" else (0,)
        try:
            runner.run([program], stdin=text, ok=ok, timeout=_SECONDS)
        except CommandFailed as error:
            output = " ".join(scrubbed(error.output, primitive).split())
            raise KvmhaError(f"{action} failed: {output or 'no output'}") from None
