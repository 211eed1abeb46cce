"""What one node sees of that on which a drill depends; judged by ``kvmha.drills.readiness``."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.secrets import is_secret
from kvmha.corosync import format_cmap as corosync_cmap
from kvmha.corosync import format_conf as corosync_conf
from kvmha.corosync import system as corosync
from kvmha.fencing import system_fencer as fencers
from kvmha.fencing import system_sbd as sbd
from kvmha.host import format_sysconfig as sysconfig
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.cib import document as cib
from kvmha.spec.cluster import ClusterSpec

_CMAP = ("totem.token", "totem.consensus", "quorum.", "runtime.votequorum.")


def observe(
    runner: Runner,
    spec: ClusterSpec,
    *,
    first: bool,
    sbd_config: str,
    conf: Path = corosync.CONF,
) -> dict[str, Any]:
    """Return the settings that are in force here. Changes nothing.

    Keys: ``cmap`` ({key: value} of corosync as it runs, empty where it does not), ``conf`` (the
    values of the section quorum of corosync.conf), ``cib`` (its configuration without secrets,
    empty where Pacemaker does not run), ``fencing`` (why nodes could not be fenced; asked by the
    ``first`` node alone), ``disks`` ({disk: timeouts, or error}), ``settings`` of sbd, and
    ``errors`` ({part: why it could not be read}).
    """
    errors: dict[str, str] = {}

    def read(part: str, reader: Callable[[], Any], empty: Any) -> Any:
        try:
            return reader()
        except (KvmhaError, OSError) as error:
            errors[part] = f"cannot check {part}: {error}"
            return empty

    names = [node.name for node in spec.nodes]
    settings = {
        "cmap": read("corosync", lambda: _cmap(runner), {}),
        "conf": read("corosync.conf", lambda: _quorum(files.read(conf)), {}),
        "cib": read("the CIB", lambda: _cib(pacemaker.query(runner)), ""),
        "fencing": read(
            "fencing",
            lambda: fencers.answers(runner, names)["problems"] if first else [],
            [],
        ),
        "disks": {disk: _disk(disk) for disk in spec.fencing.disks},
        "settings": read("sbd's settings", lambda: _settings(files.read(sbd_config)), {}),
    }
    if settings["cib"] is None:
        errors["the CIB"] = pacemaker.NOT_RUNNING_HERE
    return settings | {"cib": settings["cib"] or "", "errors": errors}


def _cmap(runner: Runner) -> dict[str, str]:
    result = runner.attempt(["corosync-cmapctl", *_CMAP])
    return corosync_cmap.values(result.stdout) if result else {}


def _quorum(text: str | None) -> dict[str, str]:
    if text is None:
        return {}
    options: dict[str, str] = {}
    for section in corosync_conf.parse(text).sections("quorum"):
        options |= {
            item.key: item.value
            for item in section.items
            if isinstance(item, corosync_conf.Entry) and item.key != "#"
        }
    return options


def _cib(text: str | None) -> str | None:
    """Return the configuration alone; passwords stay here, and most of what devices are told."""
    if text is None:
        return None
    root = cib.parse(text)
    for status in root.findall("status"):
        root.remove(status)
    for pair in [*root.iter("nvpair")]:
        name = pair.get("name") or ""
        is_device_option = pair.xpath(
            "boolean(parent::instance_attributes/parent::primitive[@class='stonith'])"
        )
        if is_secret(name) or (is_device_option and not name.startswith("pcmk_")):
            pair.getparent().remove(pair)
    return xml_text.text_of(root)


def _disk(path: str) -> dict[str, Any]:
    try:
        header, _ = sbd.read_disk(path)
    except (KvmhaError, OSError) as error:
        return {"error": str(error)}
    return vars(header.timeouts) | {"error": ""}


def _settings(text: str | None) -> dict[str, str]:
    values = sysconfig.parse(text or "")
    return {key: value for key, value in values.items() if key.startswith("SBD_")}
