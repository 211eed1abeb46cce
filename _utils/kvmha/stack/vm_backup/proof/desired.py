"""The domain in which a backup boots: alone, and writing only to files that are thrown away."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vms.domain import desired_firmware as firmware
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_hardware import add_agent_channel
from kvmha.stack.vms.domain.desired_installer import log_console
from kvmha.stack.vms.domain.format import Element

_UNWANTED = (
    "on_poweroff | on_reboot | on_crash | metadata | devices/interface | devices/watchdog"
    " | devices/channel | devices/graphics"
)


def isolate(root: Element, folder: str, exports: Mapping[str, tuple[str, str]], log: str) -> None:
    """Turn a domain from ``restore_domain.hardware`` into that of a proof.

    Each disk is ``folder/TARGET.qcow2`` over one of the NBD ``exports``: a socket and a name.
    The UEFI variables are in ``folder``, and the console goes to ``log``.
    """
    for element in root.xpath(_UNWANTED):
        element.getparent().remove(element)
    for event in ("on_poweroff", "on_reboot", "on_crash"):  # a boot loop is no heartbeat
        domain.add(root, event, "destroy")
    for target, (socket, name) in exports.items():
        above = desired_domain.attach(root, target, f"{folder}/{target}.qcow2", "qcow2")
        above.find("driver").attrib.pop("io", None)
        above.find("driver").set("cache", "unsafe")
        below = domain.add(above, "backingStore", type="network")
        domain.add(below, "format", type="raw")
        source = domain.add(below, "source", protocol="nbd", name=name)
        domain.add(source, "host", transport="unix", socket=socket)
        domain.add(below, "backingStore")
    if store := firmware.store_name(root, folder):
        if root.find("os/nvram") is None:
            domain.add(root.find("os"), "nvram")
        root.find("os/nvram").text = f"{folder}/{store}"
    for backend in root.iterfind(firmware.EMULATED):
        backend.attrib.pop("persistent_state", None)  # so libvirt deletes it with the domain
    add_agent_channel(root.find("devices"))
    log_console(root, log)
