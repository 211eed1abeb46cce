"""The released answer of ``kvmha_observe.readiness``."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.secrets import is_secret
from kvmha.observing.readers import settings
from kvmha.stack.fencing import fencer, sbd
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.live_cib import require_cib


def answer(here: NodeContext) -> dict[str, Any]:
    """Return the settings in force, unparsed and without secrets."""
    runner, names, errors = here.runner, [node.name for node in here.cluster.nodes], {}

    def read(part: str, reader: Callable[[], Any], empty: Any) -> Any:
        try:
            return reader()
        except (KvmhaError, OSError) as error:
            errors[part] = f"cannot check {part}: {error}"
            return empty

    def fencing() -> Any:
        return fencer.answers(runner, names)["problems"] if here.node == names[0] else []

    return {
        "cmap": read("corosync", lambda: settings.cmap(runner), {}),
        "conf": read("corosync.conf", settings.quorum_options, {}),
        "cib": read("the CIB", lambda: _cib(require_cib(runner)), ""),
        "fencing": read("fencing", fencing, []),
        "disks": {disk: _disk(disk) for disk in here.cluster.fencing.disks},
        "settings": read("sbd's settings", lambda: settings.sbd_options(here), {}),
        "errors": errors,
    }


def _cib(text: str) -> str:
    """Return the configuration without passwords and without the parameters of fence agents."""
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
