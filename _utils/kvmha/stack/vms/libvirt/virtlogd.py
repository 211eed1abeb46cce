"""Reconnects running guests to their serial logs, which virtlogd forgets when it restarts.

QEMU goes on writing to a pipe without a reader. A ``cat`` reads that pipe through /proc, and feeds
a new one of virtlogd, which thus still limits the log's size: src/logging/log_protocol.x.
"""

from __future__ import annotations

import os
import signal
import socket
import stat
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from uuid import UUID

from kvmha.core import files, xml_text
from kvmha.core.runner import Runner
from kvmha.stack.host.processes import handles, link, name, processes
from kvmha.stack.vms.libvirt import rpc

_PROGRAM, _OPEN_LOG = 0x87539319, 1
_SECONDS = 10
_LOGS = "domain/devices/serial[@type='file']/source/@path | domain/devices/*/log/@file"
# The line break renews the log's age, so that the gap does not fail the guest's serial check.
_RELAY = 'exec 3< "$1" > "$2" 2> /dev/null; echo; cat <&3 &'


def reconnect(runner: Runner, run: Path, virtlogd: Path) -> Iterator[str]:
    """Reconnect each guest whose only log the process ``virtlogd`` lacks, and yield its name."""
    open_files = set(map(link, handles(virtlogd)))
    for path in sorted(run.glob("qemu/*.xml")):
        status = xml_text.parse(files.read(path) or "<ended/>", str(path))
        logs = set(map(str, status.xpath(_LOGS)))
        if len(logs) != 1 or logs & open_files or status.find("chardevStdioLogd") is None:
            continue
        pipes = _outgoing_pipes(Path("/proc", status.get("pid")))
        if len(pipes) != 1 or link(pipes[0]) in open_files:
            continue
        domain = UUID(status.findtext("domain/uuid")).bytes + rpc.string(path.stem)
        for log in _open_log(run, domain, logs.pop()):
            try:
                _end_relays(link(pipes[0]))
                argv = ["sh", "-c", _RELAY, "sh", str(pipes[0]), f"/proc/{os.getpid()}/fd/{log}"]
                runner.run(argv, timeout=_SECONDS)
            finally:
                os.close(log)
            yield path.stem


def _outgoing_pipes(qemu: Path) -> list[Path]:
    """Return a handle of each pipe that only other processes read, except for standard error."""
    pipes, others = {}, {link(qemu / "fd/2")}
    for handle in handles(qemu):
        if (pipe := link(handle)).startswith("pipe:"):
            pipes[pipe] = handle
            if handle.lstat().st_mode & stat.S_IRUSR:
                others.add(pipe)
    return [handle for pipe, handle in pipes.items() if pipe not in others]


def _open_log(run: Path, domain: bytes, path: str) -> list[int]:
    """Return the descriptor of a pipe to the log ``path``; none if virtlogd refuses."""
    with rpc.connected(run / "virtlogd-sock", _SECONDS) as daemon:
        arguments = rpc.string("qemu") + domain + rpc.string(path) + bytes(4)
        if rpc.call(daemon, _PROGRAM, _OPEN_LOG, arguments) is None:
            return []
        return socket.recv_fds(daemon, 1, 1)[1]


def _end_relays(pipe: str) -> None:
    """The relay to an earlier virtlogd would swallow the guest's next line."""
    for process in processes():
        if link(process / "fd/0") == pipe and name(process) == "cat":
            with suppress(ProcessLookupError):
                os.kill(int(process.name), signal.SIGKILL)
