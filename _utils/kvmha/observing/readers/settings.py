"""The reader of the settings with which corosync, sbd and Pacemaker run."""

from __future__ import annotations

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import CorosyncSettings, Crm, Settings
from kvmha.observing.facts.cib_settings import of_cib
from kvmha.observing.readers.look import Look
from kvmha.stack.corosync import corosync, network_marks
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker.live_cib import require_cib

_CMAP = ("totem.token", "totem.consensus", "quorum.", "runtime.votequorum.")


def settings(look: Look, crm: Crm | Unknown) -> Settings | Unknown:
    """Read them with one program, and one more on the DC."""
    if isinstance(crm, Unknown):
        return crm
    here = look.here
    return Settings(
        of_corosync(cmap(look.runner, look.seconds), quorum_options()),
        sbd_options(here) if look.spec.fencing.sbd else None,
        of_cib(here.cluster, require_cib(look.runner)) if crm.dc == here.node else None,
    )


def of_corosync(running: dict[str, str], in_file: dict[str, str]) -> CorosyncSettings | None:
    """Combine ``cmap`` and ``quorum_options``. ``ev_barrier`` is the votes expected now."""
    if not running:
        return None
    announced = network_marks.announced_seconds()
    return CorosyncSettings(
        int(running.get("totem.token", 0)),
        int(running.get("runtime.votequorum.ev_barrier", 0)),
        running.get("runtime.votequorum.two_node") == "1",
        in_file.get("two_node") == "1",
        announced > 0,
        network_marks.unanswered(),
        announced // 60,
    )


def cmap(runner: Runner, seconds: float = 60.0) -> dict[str, str]:
    """Return corosync's keys for timing and quorum; none if it does not run."""
    result = runner.attempt(["corosync-cmapctl", *_CMAP], timeout=seconds)
    return corosync_cmap.values(result.stdout) if result else {}


def quorum_options() -> dict[str, str]:
    """Return the section quorum of corosync.conf."""
    return {
        item.key: item.value
        for section in corosync_conf.parse(files.read(corosync.CONF) or "").sections("quorum")
        for item in section.items
        if isinstance(item, corosync_conf.Entry) and item.key != "#"
    }


def sbd_options(here: NodeContext) -> dict[str, str]:
    """Return the variables of sbd's configuration file."""
    values = sysconfig.parse(files.read(here.minion.platform.sbd_config) or "")
    return {key: value for key, value in values.items() if key.startswith("SBD_")}
