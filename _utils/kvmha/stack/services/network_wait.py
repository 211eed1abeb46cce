"""Installing and removing the service kvmha-network-wait. See ADR 88."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.values import MINUTE
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import desired_network_wait
from kvmha.stack.host import runtime, services
from kvmha.stack.host.desired_runtime import LAUNCH, Service

NAME = "kvmha-network-wait"
UNIT = f"{NAME}.service"
PATH = f"{services.UNIT_FOLDER}/{UNIT}"
_MODULE = "kvmha.unattended.network_wait.service"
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


def plan(runner: Runner, spec: ClusterSpec, root: Path = _ROOT) -> Plan:
    """Return one change unless the service runs with this code, or is rightly absent.

    While the services are ``as_found``, it is kept current, but not added.
    """
    text = files.read(files.below(root, PATH))
    if text is None and "services" in spec.as_found:
        return Plan()
    if reason := desired_network_wait.danger(spec):
        return Plan() if text is None else _change("remove", reason)
    service = _service(spec)
    wanted = files.below(root, f"{services.UNIT_FOLDER}/multi-user.target.wants/{UNIT}")
    is_installed = text == service.files[PATH] and wanted.is_symlink()
    if is_installed and runtime.runs_this_code(runner, service, root):
        return Plan()
    minutes = desired_network_wait.OUTAGE // MINUTE
    purpose = f"wait out a loss of the whole network for up to {minutes} minutes"
    if desired_network_wait.obstacle(spec):
        purpose = "wait out a loss of the network during announced work"
    return _change("install", purpose)


def apply(runner: Runner, spec: ClusterSpec, root: Path = _ROOT) -> None:
    """Install and start the service, or remove it where a wait would do harm."""
    if desired_network_wait.danger(spec):
        remove(runner, root)
    else:
        runtime.apply(runner, _service(spec), root)
        services.started(runner, [UNIT])


def remove(runner: Runner, root: Path = _ROOT) -> None:
    """Stop and delete the service, if this host has it."""
    if files.read(path := files.below(root, PATH)) is not None:
        runner.run(["systemctl", "disable", "--now", UNIT])
        runtime.forget(NAME, root)
        files.remove(path)
        runner.run(["systemctl", "daemon-reload"])


def _service(spec: ClusterSpec) -> Service:
    when = "announced" if desired_network_wait.obstacle(spec) else "always"
    arguments = f"{len(spec.fencing.disks)} {when}"
    text = _TEXT.format(name=NAME, launch=LAUNCH, module=_MODULE, arguments=arguments)
    return Service(NAME, UNIT, (_MODULE,), {PATH: text})


def _change(verb: str, text: str) -> Plan:
    return Plan((Change(Action.RUN, f"service:{NAME}.{verb}", None, text),))
