"""The qdevice's service and certificate on a node, and the authority on its qnetd server.

qnetd takes any certificate that it has signed for the cluster's name. So each node has a key of its
own, and no secret travels. Paths and nicknames are the defaults of corosync-qdevice(8).
"""

from __future__ import annotations

import base64
import re
import secrets
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.stack.host import services

UNIT, SERVER = "corosync-qdevice", "corosync-qnetd"
_RUNS = Path("/run/corosync-qdevice")  # exists while the service does
_NODE = Path("/etc/corosync/qdevice/net/nssdb")
_DRAFT = _NODE.with_name("nssdb.new")
_QNETD = Path("/etc/corosync/qnetd/nssdb")
_AUTHORITY, _OWN = "QNet CA", "Cluster Cert"


@contextmanager
def restarted(runner: Runner, *, is_wanted: bool) -> Iterator[None]:
    """Stop the service for as long as a block: it reads corosync.conf when it starts."""
    was_running = _RUNS.exists()
    if not is_wanted:
        runner.attempt(["systemctl", "disable", "--now", UNIT])
    elif was_running:
        runner.run(["systemctl", "stop", UNIT])
    try:
        yield
    finally:
        if is_wanted and was_running:
            runner.run(["systemctl", "start", UNIT], hint=f"see: journalctl -b -u {UNIT}")


def certificate(runner: Runner) -> dict[str, str]:
    """Return the ``cluster`` that this node's certificate names, and its ``authority`` as PEM."""
    cluster = _subject(_listed(runner, _NODE, _OWN))
    return {"cluster": cluster, "authority": _listed(runner, _NODE, _AUTHORITY, "-a")}


def request(runner: Runner, cluster: str) -> str:
    """Make a new key beside the one in use; return the request for its certificate, in base64."""
    files.remove_folder(_DRAFT)
    files.make_folder(_DRAFT, mode=0o750)
    files.write(_DRAFT / "noise", secrets.token_bytes(64), mode=0o600)
    _certutil(runner, _DRAFT, "-N", "--empty-password")
    paths = ("-z", f"{_DRAFT}/noise", "-o", f"{_DRAFT}/request")
    _certutil(runner, _DRAFT, "-R", "-s", f"CN={cluster}", *paths)
    return base64.b64encode((_DRAFT / "request").read_bytes()).decode()


def install(runner: Runner, authority: str, signed: str) -> None:
    """Use the key of ``request`` from now on, with these two certificates in PEM."""
    _certutil(runner, _DRAFT, "-A", "-a", "-t", "CT,c,c", "-n", _AUTHORITY, stdin=authority)
    _certutil(runner, _DRAFT, "-A", "-a", "-t", ",,", "-n", _OWN, stdin=signed)
    for path in _DRAFT.iterdir():
        files.sync(path)
    with restarted(runner, is_wanted=True):
        files.remove_folder(_NODE)
        files.rename(_DRAFT, _NODE)


def authority(runner: Runner) -> str:
    """Return the certificate of this qnetd server's authority as PEM; nothing unless it serves."""
    _, active, enabled = services.show(runner, [SERVER])[SERVER]
    serves = (active, enabled) == ("active", "enabled")
    return _listed(runner, _QNETD, _AUTHORITY, "-a") if serves else ""


def serve(runner: Runner) -> None:
    """Have qnetd run on this host, with an authority; one that is there stays."""
    if not _listed(runner, _QNETD, _AUTHORITY):
        runner.run([f"{SERVER}-certutil", "-i"], timeout=300)
    services.started(runner, [SERVER])


def sign(runner: Runner, cluster: str, encoded: str) -> str:
    """Return the certificate for a node's ``request`` as PEM; Refused for another cluster."""
    with tempfile.TemporaryDirectory(prefix="kvmha-") as name:
        folder = Path(name)
        files.write(folder / "request", base64.b64decode(encoded))
        options = ("-v", "1200", "-m", str(secrets.randbits(31)), "-f", f"{_QNETD}/pwdfile.txt")
        paths = ("-i", f"{folder}/request", "-o", f"{folder}/signed")
        _certutil(runner, _QNETD, "-C", "-c", _AUTHORITY, *options, *paths)
        _certutil(runner, folder, "-N", "--empty-password")
        _certutil(runner, folder, "-A", "-t", ",,", "-n", _OWN, "-i", f"{folder}/signed")
        details = _listed(runner, folder, _OWN)
        if _subject(details) != cluster or "Signed Extensions" in details:
            raise Refused(
                f"a node requested something other than a plain certificate for {cluster}"
            )
        return _listed(runner, folder, _OWN, "-a")


def _subject(details: str) -> str:
    match = re.search(r'^ {8}Subject: "CN=(.*)"$', details, re.MULTILINE)
    return match[1] if match else ""


def _listed(runner: Runner, folder: Path, nickname: str, *options: str) -> str:
    argv = ["certutil", "-L", "-d", str(folder), "-n", nickname, *options]
    done = runner.attempt(argv) if folder.is_dir() else None
    return done.stdout if done and done.returncode == 0 else ""


def _certutil(runner: Runner, folder: Path, *options: str, stdin: str | None = None) -> None:
    runner.run(["certutil", *options, "-d", str(folder)], stdin=stdin, timeout=300)
