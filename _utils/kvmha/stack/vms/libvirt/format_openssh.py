"""OpenSSH's public keys, and the lines in which they are trusted (sshd(8), ssh_config(5))."""

from __future__ import annotations

import base64
import binascii
import hashlib
import re
import shlex
from collections.abc import Iterable, Sequence
from datetime import datetime

from kvmha.core.errors import KvmhaError

_HELPER = "virt-ssh-helper"  # since libvirt 6.8
LIBVIRT_ONLY = f'restrict,command="/usr/bin/{_HELPER} qemu:///system"'
_KEY = re.compile(r"(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(256|384|521)) ([A-Za-z0-9+/]+=*)\Z")
_CONSOLE = "kvmha-console-until-"  # and the epoch time: the comment of a key for a console
_CONSOLE_LINE = re.compile(rf"^restrict,expiry-time=.* {_CONSOLE}(\d+)$\n?", re.MULTILINE)


def public_key(text: str) -> str:
    """Return type and body of a public key, its comment left out.

    The result is safe in a line of authorized_keys: one line, no options. Raises
    KvmhaError for anything else.
    """
    match = _KEY.match(" ".join(text.strip().split(" ")[:2]))
    if not match or "\n" in text.strip():
        raise KvmhaError("not an SSH public key", hint="see: ssh-keygen -l -f FILE")
    try:
        body = base64.b64decode(match.group(3), validate=True)
    except binascii.Error:
        body = b""
    if match.group(1).encode() not in body[:32]:
        raise KvmhaError("the SSH public key is damaged", hint="see: ssh-keygen -l -f FILE")
    return f"{match.group(1)} {match.group(3)}"


def fingerprint(key: str) -> str:
    """Return a public key as ``ssh-keygen -l`` shows it: ``SHA256:...``."""
    digest = hashlib.sha256(base64.b64decode(key.split(" ")[1])).digest()
    return f"SHA256:{base64.b64encode(digest).decode().rstrip('=')}"


def authorized(key: str, addresses: Iterable[str], comment: str) -> str:
    """Return the authorized_keys line that limits ``key`` to libvirt, and to ``addresses``.

    Whatever command the client requests, sshd starts libvirt's helper, which connects it to
    libvirt's socket; libvirt's own client requests nothing else. ``restrict`` disables the terminal
    and forwarding.
    """
    return f'{LIBVIRT_ONLY},from="{",".join(addresses)}" {key} {comment}'


def for_console(key: str, command: Sequence[str], until: int) -> str:
    """Return the authorized_keys line with which ``key`` runs only ``command``.

    ``until`` is the epoch time of its expiry. Before OpenSSH 9.1, sshd takes only local time.
    """
    forced = shlex.join(command)
    if re.search(r'["\\]', forced) or not forced.isprintable():
        raise KvmhaError(f"sshd cannot be given the command {forced!r}")
    expiry = f"{datetime.fromtimestamp(until):%Y%m%d%H%M%S}"
    return f'restrict,expiry-time="{expiry}",command="{forced}" {public_key(key)} {_CONSOLE}{until}'


def without_consoles(text: str, expired_at: float = float("inf")) -> str:
    """Return authorized_keys without the lines ``for_console``: all, or only the expired ones."""
    return _CONSOLE_LINE.sub(lambda line: "" if int(line[1]) < expired_at else line[0], text)


def known_host(names: Iterable[str], key: str) -> str:
    """Return the line of known_hosts that assigns the host key ``key`` to ``names``."""
    return f"{','.join(names)} {key}"


def identity(names: Iterable[str], path: str) -> list[str]:
    """Return the ssh_config lines that use the key ``path`` for libvirt's ssh to hosts ``names``.

    Other ssh connections to these hosts must not use this key, because they would reach libvirt
    instead of a shell. So a ``Match exec`` condition searches the ssh command line for
    ``virt-ssh-helper``, the remote command that libvirt passes. Source:
    virNetClientSSHHelperCommand in libvirt's src/rpc/virnetclient.c.
    """
    is_libvirt = f"grep -qa {_HELPER} /proc/$PPID/cmdline"
    return [
        f'Match originalhost {",".join(names)} exec "{is_libvirt}"',
        f"    IdentityFile {path}",
    ]
