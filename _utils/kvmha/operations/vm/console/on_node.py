"""Finds the consoles of a VM that runs on this host, and reads their log and screen."""

from __future__ import annotations

import base64
import os
import tempfile
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.operations.vm.console.format_screenshot import as_png
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt.client import Libvirt

_LINES, _BYTES = 10, 4096


@immutable
class Consoles:
    """The serial and graphical consoles of a running VM.

    ``is_interactive`` is True if the serial console is a pty. ``log`` is the path of that console's
    log file, and ``output`` holds the file's last lines.

    ``screen`` is the type of the graphical console: ``vnc``, ``spice`` or empty. ``address`` is the
    socket or HOST:PORT on which it listens. ``png`` is a screenshot in base64. Any caller could
    request a screenshot, so it is encrypted, and only the master can read it.
    """

    is_interactive: bool = False
    log: str = ""
    output: tuple[str, ...] = ()
    screen: str = ""
    address: str = ""
    png: str = ""


@looks
def consoles(here: NodeContext, vm: str, screenshot: bool = False) -> Consoles:
    """Return the consoles of ``vm``, with a picture of its screen on request."""
    libvirt = Libvirt(here.runner, here.uri)
    root = domain.parse(libvirt.run("dumpxml", here.vm(vm).name))

    def first(path: str) -> str:
        return str(next(iter(root.xpath(f"devices/{path}")), ""))

    if screenshot and root.find("devices/video") is None:
        raise Refused(f"{vm} has no screen", hint="see docs/how-to/vms.md#open-a-console")
    log = first("serial[1]/log/@file") or first("serial[1][@type='file']/source/@path")
    port = first("graphics[1]/@port")
    address = f"{first('graphics[1]/listen/@address') or 'localhost'}:{port}" if port else ""
    return Consoles(
        is_interactive=first("serial[1]/@type") == "pty",
        log=log,
        output=_last_lines(log) if log else (),
        screen=first("graphics[1]/@type"),
        address=first("graphics[1]/listen/@socket") or address,
        png=Keys.with_master(here.minion.opts).seal(_screenshot(libvirt, vm)) if screenshot else "",
    )


def _last_lines(path: str) -> tuple[str, ...]:
    with suppress(FileNotFoundError), files.reading(path) as stream:
        stream.seek(max(stream.seek(0, os.SEEK_END) - _BYTES, 0))
        return tuple(stream.read().decode(errors="replace").splitlines()[-_LINES:])
    return ()


def _screenshot(libvirt: Libvirt, vm: str) -> str:
    with tempfile.TemporaryDirectory(prefix="kvmha-") as folder:
        libvirt.run("screenshot", vm, f"{folder}/screen")
        return base64.b64encode(as_png(Path(folder, "screen").read_bytes())).decode()
