"""Lets one key open one console of a VM on this host, for two minutes. See ADR 116."""

from __future__ import annotations

import socket
import sys
import time
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.operations.vm.console import format_state, relay
from kvmha.stack.node_calls import NodeContext, lasts
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt import format_openssh, openssh
from kvmha.stack.vms.libvirt.client import Libvirt

SERIAL, SCREEN = "serial", "screen"
RELAY = "/run/kvmha-console/relay.py"
SECONDS = 120


@immutable
class Access:
    """How the master logs in: as ``user`` at ``address``, whose sshd has one of ``host_keys``."""

    user: str
    address: str
    host_keys: tuple[str, ...]


@lasts  # unlike a step that ``acts``, it makes no other command wait
def admit(here: NodeContext, vm: str, kind: str, key: str) -> Access | None:
    """Let the public ``key`` open the console of this ``kind``; None if ``vm`` is not here."""
    libvirt, name = Libvirt(here.runner, here.uri), here.vm(vm).name
    try:
        if not format_state.is_settled(libvirt.run("domstate", "--reason", name)):
            return None
        root = domain.parse(libvirt.xml(name))
    except KvmhaError:
        if libvirt.is_active(name):
            raise
        return None
    device = _serial(root, name) if kind == SERIAL else _screen(root, name)
    if not (host_keys := openssh.host_keys()):
        hint = "install and start the OpenSSH server"
        raise KvmhaError(f"{openssh.HOST_KEYS} has no host key", hint=hint)
    files.write(RELAY, Path(relay.__file__).read_bytes(), mode=0o644)
    user, until = here.cluster.libvirt.migration.user, int(time.time()) + SECONDS
    command = [_python(here.runner), "-s", RELAY, here.uri, name, device, str(until)]
    openssh.Ssh(here.runner, user).admit(format_openssh.for_console(key, command, until))
    return Access(user or "root", _own_address(here), host_keys)


def _serial(root: domain.Element, vm: str) -> str:
    """libvirt opens the first console, which is usually another name of the first serial port."""
    types = root.xpath("devices/console/@type") or root.xpath("devices/serial/@type")
    if types[:1] != ["pty"]:
        text = f"the serial console of {vm} takes no input" if types else f"{vm} has no serial port"
        raise Refused(text, hint="see docs/how-to/vms.md#open-a-console")
    return relay.SERIAL


def _screen(root: domain.Element, vm: str) -> str:
    types = root.xpath("devices/graphics/@type")
    if "vnc" not in types:
        text = f"the screen of {vm} is {types[0]}, not VNC" if types else f"{vm} has no screen"
        raise Refused(text, hint="see docs/how-to/vms.md#open-a-console")
    return str(types.index("vnc"))


def _python(runner: Runner) -> str:
    """Prefer the host's Python: that of Salt may bring libraries that do not suit libvirt."""
    check = f"import ctypes; ctypes.CDLL({relay.LIBRARY!r})"
    # In SUSE's bundle, python.original works only through the wrapper beside it.
    pythons = ("/usr/bin/python3", sys.executable.removesuffix(".original"))
    for python in pythons:
        if (done := runner.attempt([python, "-s", "-c", check])) and not done.returncode:
            return python
    hint = "install the distribution's python3"
    raise KvmhaError(f"neither {' nor '.join(pythons)} can load {relay.LIBRARY}", hint=hint)


def _own_address(here: NodeContext) -> str:
    """Return the address from which this host reaches the master, or else its first link."""
    if master := urlsplit(here.minion.opts.get("master_uri", "")).hostname:
        with suppress(OSError):
            family, kind, _, _, target = socket.getaddrinfo(master, 1, type=socket.SOCK_DGRAM)[0]
            with socket.socket(family, kind) as route:
                route.connect(target)  # sends nothing
                return str(route.getsockname()[0])
    return next(node.links[0] for node in here.cluster.nodes if node.name == here.node)
