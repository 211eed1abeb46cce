"""The ssh of this node: root's key for migrations, and the files that say whom it trusts."""

from __future__ import annotations

import fcntl
import os
import pwd
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files, marked_block
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.stack.vms.libvirt import desired_migration, format_openssh
from kvmha.stack.vms.libvirt.desired_migration import DesiredTrust, Identity, Observed

HOST_KEYS = "/etc/ssh"


class Ssh:
    """Root's ssh on this node, and the authorized_keys of ``user``, who is root unless said.

    ``home`` is where root's files are, by default its home; tests name another.
    """

    def __init__(self, runner: Runner, user: str = "", home: str = "") -> None:
        self._runner = runner
        self._user = user
        own = home or _home("root")
        self._folder = Path(own, ".ssh")
        self._authorized = Path(_home(user) if user else own, ".ssh", "authorized_keys")
        self._key = self._folder / desired_migration.KEY

    def observe(self) -> Observed:
        """Return what there is, without starting a program. Keys for consoles are left out."""
        authorized = format_openssh.without_consoles(files.read(self._authorized) or "")
        return Observed(
            has_key=self._key.exists() and self._public.exists(),
            config=files.read(self._folder / "config"),
            authorized=authorized or None,
            known=files.read(desired_migration.KNOWN_HOSTS),
        )

    def identity(self) -> Identity | None:
        """Return this node's public keys, None while it has no key of its own.

        A host without an sshd has no host keys: nobody can reach it.
        """
        text = files.read(self._public)
        if text is None or not self._key.exists():
            return None
        return Identity(format_openssh.public_key(text), host_keys())

    def apply(self, desired: DesiredTrust, observed: Observed, todo: Plan) -> None:
        """Do what ``migration_access.plan`` found."""
        addresses = {change.address for change in todo.changes}
        if f"ssh:{desired_migration.KEY}" in addresses:
            self._make() if desired.key else self._remove()
        paths = {
            "config": (self._folder / "config", 0o600),
            "authorized_keys": (self._authorized, 0o600),
            "known_hosts": (Path(desired_migration.KNOWN_HOSTS), 0o644),
        }
        for name, _, lines in desired_migration.files(desired, observed):
            if f"ssh:{name}" in addresses:
                path, mode = paths[name]
                with self._locked(path):
                    self._write(path, marked_block.replace(files.read(path) or "", lines), mode)

    def admit(self, line: str) -> None:
        """Add ``line`` of ``for_console`` to authorized_keys, and drop the expired ones."""
        path = self._authorized
        if path.is_symlink():
            hint = "replace the link with a copy of its target"
            raise KvmhaError(f"{path} is a symbolic link, so no key can be added", hint=hint)
        with self._locked(path):
            others = format_openssh.without_consoles(files.read(path) or "", time.time())
            self._write(path, f"{line}\n{others}", 0o600)  # at the top, it is in no marked block

    @property
    def _public(self) -> Path:
        return self._key.with_name(f"{self._key.name}.pub")

    def _make(self) -> None:
        """Make a key pair; under another name first, so that it is never there by half."""
        files.make_folder(self._folder, mode=0o700)
        new = self._folder / f"{self._key.name}.new"
        public = new.with_name(f"{new.name}.pub")
        for path in (new, public):
            files.remove(path)
        options = ["-t", "ed25519", "-N", "", "-C", desired_migration.KEY, "-f", str(new)]
        self._runner.run(["ssh-keygen", "-q", *options], hint="install the OpenSSH client")
        files.rename(public, self._public)
        files.rename(new, self._key)

    def _remove(self) -> None:
        for path in (self._key, self._public):
            files.remove(path)

    @contextmanager
    def _locked(self, path: Path) -> Iterator[None]:
        """Make and lock the folder of ``path``. The file cannot hold a lock: it is replaced."""
        files.make_folder(path.parent, mode=0o700, owner=self._owner(path))
        folder = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY)
        try:
            fcntl.flock(folder, fcntl.LOCK_EX)
            yield
        finally:
            os.close(folder)

    def _write(self, path: Path, text: str, mode: int) -> None:
        files.write(path, text, mode=None if path.exists() else mode, owner=self._owner(path))

    def _owner(self, path: Path) -> str:
        return self._user if path == self._authorized else ""


def host_keys() -> tuple[str, ...]:
    """Return the public keys of this host's sshd."""
    keys = []
    for path in sorted(Path(HOST_KEYS).glob("ssh_host_*_key.pub")):
        try:
            keys.append(format_openssh.public_key(files.read(path) or ""))
        except KvmhaError:  # DSA, certificates: nobody needs them
            continue
    return tuple(keys)


def _home(user: str) -> str:
    try:
        return pwd.getpwnam(user).pw_dir
    except KeyError:
        raise KvmhaError(
            f"the migration user {user} does not exist on this node",
            hint="create the user in the group libvirt on every node, or remove "
            "libvirt.migration.user",
        ) from None
