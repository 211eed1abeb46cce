"""Package updates of this host, and its reboot."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.stack.host import host, packages, services, zypper
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.vms.libvirt.client import Libvirt

REBOOT = "host:reboot"
_FLAGS = ("run/reboot-needed", "run/reboot-required")  # of libzypp, and of Debian's packages


@immutable
class Updated:
    """The result of an update: the number of updated packages, and whether to reboot."""

    packages: int
    needs_reboot: bool


def plan(installed: Mapping[str, str], offered: Mapping[str, str], root: Path = Path("/")) -> Plan:
    """Plan the package updates, and a reboot if earlier updates still need one.

    ``installed`` and ``offered`` map package names to versions.
    """
    changes = [
        Change(Action.UPDATE, f"package:{name}", installed.get(name), version)
        for name, version in sorted(offered.items())
    ]
    booted = time.time() - host.uptime()
    reasons = [f"/{flag} exists" for flag in _FLAGS if (root / flag).exists()]
    kernels = (path for path in root.glob("boot/vmlinu[xz]-*") if path.lstat().st_ctime > booted)
    reasons += [f"{path.name} is new" for path in sorted(kernels)]
    return Plan((*changes, *(Change(Action.RUN, REBOOT, None, why) for why in reasons[:1])))


@looks
def boot_id(_minion: Minion) -> str:
    """Return the ID that the kernel chooses at each boot."""
    return (files.read("/proc/sys/kernel/random/boot_id") or "").strip()


def refuse_in_service(runner: Runner, name: str) -> None:
    """Raise Refused unless this node, ``name``, is in maintenance and runs no VM of any kind."""
    if not services.is_masked("pacemaker"):
        raise Refused(f"{name} is not in maintenance", hint=f"salt-run kvmha.maintenance {name}")
    if active := [domain.name for domain in Libvirt(runner).domains().values() if domain.active]:
        raise Refused(f"{name} still runs {', '.join(active)}", hint="virsh shutdown NAME there")


@looks
def plan_updates(here: NodeContext) -> Plan:
    """Refresh the package lists, and return the updates."""
    salt, limit = here.minion.salt, here.cluster.deadlines.packages
    if is_suse := here.minion.grains["os_family"] == "Suse":
        zypper.refresh_for_updates(here.runner, limit.total_seconds())
    offered = packages.in_time(limit, lambda: salt["pkg.list_upgrades"](refresh=not is_suse))
    return plan(salt["pkg.list_pkgs"](), offered)


@acts
def update(here: NodeContext) -> Updated:
    """Install all updates on a node in maintenance."""
    refuse_in_service(here.runner, here.node)
    salt, limit, options = here.minion.salt, here.cluster.deadlines.packages, {}
    if here.minion.grains["os_family"] == "Debian":
        packages.repair_dpkg(here.runner)
        options["dist_upgrade"] = True  # a new kernel is a new package there
    with zypper.explaining_warnings():
        changed = packages.in_time(limit, lambda: salt["pkg.upgrade"](refresh=False, **options))
    return Updated(len(changed), needs_reboot=bool(plan({}, {})))


@acts
def reboot(here: NodeContext) -> str:
    """Schedule the reboot of a node in maintenance; return the current boot ID.

    The reboot is delayed by five seconds, so that the minion can respond.
    """
    refuse_in_service(here.runner, here.node)
    timer = ["--on-active=5s", "--timer-property=AccuracySec=1s"]
    here.runner.run(["systemd-run", "--quiet", "--collect", *timer, "systemctl", "reboot"])
    return boot_id(here.minion)
