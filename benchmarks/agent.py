"""The actions of the VM's resource agent, each beside the bare ``virsh`` for the same work."""

from __future__ import annotations

import shlex
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path
from statistics import median
from typing import Any

import yaml

from benchmarks.figures import Target, table
from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.values import MIB, MILLISECOND, ZERO
from kvmha.model.cluster import ClusterSpec, monitor_path, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.pillar import load
from kvmha.stack.resources.agent_install import FOLDER
from kvmha.stack.resources.vms import primitive
from kvmha.stack.vms.domain import desired_monitor
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from lab.guest import boot_sector
from tests.support.real import cluster_of_one
from tests.support.real.firmware_hosts import VIRSH, libvirt

EXAMPLE = Path(__file__).parent.parent / "pillar/examples/lab.sls"
CREATE, DOMSTATE = "virsh create", "virsh domstate"
START, MONITOR, PROBE = "start", "monitor, CPU", "probe of an absent VM, CPU"
CHECKED = "monitor with a serial check, CPU"
_REFERENCES = {START: CREATE, MONITOR: DOMSTATE, CHECKED: DOMSTATE, PROBE: DOMSTATE}
_GOALS = {START: 1.3, MONITOR: 1.5}
# For a user who cannot open /dev/kvm, libvirt may examine QEMU again at each start.
_AS_ROOT = """printf '%s = "root"\\n' user group >> /etc/libvirt/qemu.conf; libvirtd --daemon"""
_CALLS = 5  # in one measurement of CPU time, which bash gives in milliseconds


@dataclass
class Measured:
    """The seconds of each run, by action or reference."""

    seconds: dict[str, list[float]] = field(default_factory=lambda: defaultdict(list))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return dict(self.seconds)


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``."""
    with _node() as (node, spec):
        plain, checked, absent = spec.vms
        starts = [
            (CREATE, f"{VIRSH} create {xml_path(spec, plain)}"),
            (START, _action(spec, plain, "start")),
        ]
        looks = {
            DOMSTATE: f"{VIRSH} domstate {plain.name}",
            MONITOR: _action(spec, plain, "monitor", plain.monitor_interval),
            CHECKED: _action(spec, checked, "monitor", checked.monitor_interval),
            PROBE: f"{_action(spec, absent, 'monitor')} || (($? == 7))",
        }
        for vm in (checked, plain):  # libvirt examines QEMU at the first start
            _time(node, "%R", _action(spec, vm, "start"))
        for number in range(runs):
            say(f"run {number + 1}")
            for name, command in starts:
                _time(node, "%R", f"{VIRSH} destroy {plain.name}")
                results.seconds[name].append(_time(node, "%R", command))
            starts.reverse()
            for name, command in looks.items():
                cpu = _time(node, "%U %S", "; ".join([command] * _CALLS))
                results.seconds[name].append(cpu / _CALLS)


@contextmanager
def _node() -> Iterator[tuple[Runner, ClusterSpec]]:
    """Yield a node with Pacemaker and libvirt, and the files of three VMs."""
    pillar = yaml.safe_load(files.read(EXAMPLE) or "")["kvmha"]
    first = pillar["vms"][0]
    checked = first | {"name": "checked", "monitor": {"serial": {"max_age": "5min"}}}
    pillar["vms"] = [first | {"name": "plain"}, checked, first | {"name": "absent"}]
    with tempfile.TemporaryDirectory() as folder:
        pillar["storage"]["filesystems"][0]["mount"] = folder
        spec = load(pillar)
        for vm in spec.vms:
            xml = Path(xml_path(spec, vm))
            files.write(xml, desired_xml(spec, vm, Observed()))
            files.write(xml.with_name("disk0.raw"), boot_sector().ljust(MIB, b"\0"))
            if vm.monitor:
                check = desired_monitor.script(spec, vm)
                files.write(monitor_path(spec, vm), check, mode=0o755)
        with cluster_of_one.started(first=libvirt(1, start=_AS_ROOT)) as pid:
            yield cluster_of_one.Inside(pid), spec


def _action(spec: ClusterSpec, vm: Vm, action: str, interval: timedelta = ZERO) -> str:
    """Return the command with which Pacemaker runs ``action``."""
    resource = primitive(spec, vm)
    timeout = vm.start_timeout if action == "start" else vm.monitor_timeout
    meta = {
        "timeout": timeout // MILLISECOND,
        "interval": interval // MILLISECOND,
        "on_node": "ha-host1",
    }
    values = {**resource.params[0].values, **{f"CRM_meta_{key}": meta[key] for key in meta}}
    words = " ".join(f"OCF_RESKEY_{key}={shlex.quote(str(values[key]))}" for key in values)
    return f"{words} OCF_RESOURCE_INSTANCE={resource.id} {FOLDER}/VirtualDomain {action}"


def _time(node: Runner, clocks: str, command: str) -> float:
    """Return the sum of ``clocks``, in the notation of bash's TIMEFORMAT."""
    script = f"TIMEFORMAT='{clocks}'; time {{ {command}; }}"
    last = node.run(["bash", "-ec", script], timeout=300).stderr.splitlines()[-1]
    return sum(map(float, last.split()))


def text(results: Measured) -> str:
    """Return the table, and the targets."""
    ms = {name: 1000 * median(runs) for name, runs in results.seconds.items() if runs}
    ratios = {name: ms[name] / ms[base] for name, base in _REFERENCES.items() if name in ms}
    rows = [
        [name, base, f"{ms[name]:.1f}", f"{ms[base]:.1f}", f"{ratios[name]:.2f}"]
        for name, base in _REFERENCES.items()
        if name in ratios
    ]
    targets = (
        Target(f"{name}, beside {_REFERENCES[name]}", goal, ratios.get(name)).line()
        for name, goal in _GOALS.items()
    )
    return "\n".join([table(["action", "beside", "ms", "its ms", "ratio"], rows), "", *targets])
