"""Installing and removing the service kvmha-network-wait. See ADR 88 and 111."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files, records
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.values import MINUTE, SECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import desired_network_wait
from kvmha.stack.fencing import desired_fast_failover
from kvmha.stack.host import runtime, services
from kvmha.stack.host.desired_runtime import FOLDER, LAUNCH, Service
from kvmha.stack.services import fast_failover_settings

NAME = "kvmha-network-wait"
UNIT = f"{NAME}.service"
PATH = f"{services.UNIT_FOLDER}/{UNIT}"
_MODULE = "kvmha.unattended.network_wait.service"
_SETTINGS = f"{FOLDER}/fast-failover.json"
_ROOT = Path("/")
_TEXT = """\
# Managed by kvmha.
[Unit]
Description=Wait of the cluster for a network that all hosts have lost
After=network.target
Before=corosync.service
StartLimitIntervalSec=0
[Service]
SyslogIdentifier={name}
ExecStart={launch} --serve {module} {arguments}
Restart=always
RestartSec=1s
WatchdogSec=1min
WatchdogSignal=SIGKILL
KillMode=mixed
# It ends only after a wait, since it has to release its guard then.
TimeoutStopSec=7min
# It has to decide within corosync's token timeout, also on a busy host.
Nice=-20
CPUWeight=10000
MemorySwapMax=0
[Install]
WantedBy=multi-user.target
"""


def plan(runner: Runner, spec: ClusterSpec, node: str, root: Path = _ROOT) -> Plan:
    """Return one change unless the service runs with this code, or is rightly absent.

    While the services are ``as_found``, it is kept current, but not added.
    """
    text = files.read(files.below(root, PATH))
    if text is None and "services" in spec.as_found:
        return Plan()
    if reason := desired_network_wait.danger(spec):
        return Plan() if text is None else _change("remove", reason)
    service = _service(spec, node)
    wanted = files.below(root, f"{services.UNIT_FOLDER}/multi-user.target.wants/{UNIT}")
    has_files = all(files.read(files.below(root, it)) == new for it, new in service.files.items())
    if has_files and wanted.is_symlink() and runtime.runs_this_code(runner, service, root):
        return Plan()
    minutes = desired_network_wait.OUTAGE // MINUTE
    purpose = f"wait out a loss of the whole network for up to {minutes} minutes"
    if desired_network_wait.obstacle(spec):
        purpose = "wait out a loss of the network during announced work"
    if _SETTINGS in service.files:
        purpose += "; register this host's key on the LUNs, and prove them for the fast failover"
    return _change("install", purpose)


def apply(runner: Runner, spec: ClusterSpec, node: str, root: Path = _ROOT) -> None:
    """Install and start the service, or remove it where a wait would do harm."""
    if desired_network_wait.danger(spec):
        remove(runner, root)
    else:
        runtime.apply(runner, _service(spec, node), root)
        services.started(runner, [UNIT])


def remove(runner: Runner, root: Path = _ROOT) -> None:
    """Stop and delete the service, if this host has it."""
    if files.read(path := files.below(root, PATH)) is not None:
        runner.run(["systemctl", "disable", "--now", UNIT])
        runtime.forget(NAME, root)
        files.remove(path)
        runner.run(["systemctl", "daemon-reload"])


def _service(spec: ClusterSpec, node: str) -> Service:
    when = "announced" if desired_network_wait.obstacle(spec) else "always"
    is_fast = spec.fencing.fast_failover and not desired_fast_failover.obstacle(spec)
    more = {_SETTINGS: records.text_of(_settings(spec, node))} if is_fast else {}
    arguments = " ".join((str(len(spec.fencing.disks)), when, *more))
    text = _TEXT.format(name=NAME, launch=LAUNCH, module=_MODULE, arguments=arguments)
    return Service(NAME, UNIT, (_MODULE,), {**more, PATH: text})


def _settings(spec: ClusterSpec, node: str) -> fast_failover_settings.Settings:
    node_ids = {each.name: each.id for each in spec.nodes}
    return fast_failover_settings.Settings(
        cluster=spec.cluster.name,
        node_id=node_ids[node],
        node_ids=node_ids,
        disks=tuple(desired_fast_failover.disks(spec)),
        sbd_disks=spec.fencing.disks,
        msgwait=timeouts.derive(spec).msgwait // SECOND,
        consensus=desired_network_wait.short_consensus(timeouts.derive(spec)).total_seconds(),
    )


def _change(verb: str, text: str) -> Plan:
    return Plan((Change(Action.RUN, f"service:{NAME}.{verb}", None, text),))
