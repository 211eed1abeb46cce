"""A libvirtd of a test's own, which shares no folder with one of the machine."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.vms.libvirt.client import VIRSH, Libvirt

# In a mount namespace of its own; $2 is what else to do there, such as making a bridge.
_PRIVATE = """
set -e
for folder in /run/libvirt /var/lib/libvirt /var/cache/libvirt /var/log/libvirt /etc/libvirt; do
    mkdir -p $folder
    mount -t tmpfs tmpfs $folder
done
mkdir /var/log/libvirt/qemu # the packages bring it
cp "$1/qemu.conf" /etc/libvirt/
for file in passwd group; do
    cp /etc/$file "$1/$file"
    echo 'libvirt-qemu:x:64055:64055::/:/bin/false' >> "$1/$file"
    mount --bind "$1/$file" /etc/$file
done
eval "$2"
exec libvirtd -f "$1/libvirtd.conf" -p "$1/pid"
"""
# Runs guests as root, without virtlogd.
QEMU_CONF = """
user = "root"
group = "root"
security_driver = "none"
remember_owner = 0
stdio_handler = "file"
"""
NO_CGROUPS = "cgroup_controllers = [ ]\nnamespaces = [ ]\n"


@contextmanager
def private(
    folder: Path,
    qemu_conf: str,
    network: str = "",
    settings: Sequence[str] = (),
    inside: Sequence[str] = (),
) -> Iterator[str]:
    """Yield the URI of a libvirtd with this ``qemu.conf``, its files in ``folder``.

    With ``network``, lines of a shell, it has a network of its own, made by them. ``settings`` are
    further lines of libvirtd.conf. ``inside`` is a command that starts another in namespaces where
    it is to be. Its guests end with it.
    """
    lines = [f'unix_sock_dir = "{folder}"', 'auth_unix_rw = "none"', 'auth_unix_ro = "none"']
    (folder / "libvirtd.conf").write_text("\n".join([*lines, *settings]) + "\n")
    (folder / "qemu.conf").write_text(qemu_conf + NO_CGROUPS)
    alone = ["unshare", "--mount", "--propagation=slave", *(["--net"] if network else [])]
    argv = [*inside, *alone, "sh", "-c", _PRIVATE, "sh", str(folder), network]
    with (folder / "log").open("w") as log:
        daemon = subprocess.Popen(argv, stdout=log, stderr=log)
    uri = f"qemu:///system?socket={folder}/libvirt-sock"
    try:
        eventually(lambda: _unreachable(uri), timeout=120, interval=0.2)
        yield uri
    finally:
        _end_guests(folder, daemon.pid)
        daemon.terminate()
        try:
            daemon.wait(timeout=20)
        except subprocess.TimeoutExpired:  # seen once of libvirtd 11, whose guests had ended
            daemon.kill()
            daemon.wait()


def as_system(folder: Path) -> list[str]:
    """Return words to put before a program, for which ``qemu:///system`` is the one in ``folder``.

    What the program started ends with it.
    """
    alone = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]
    return [
        *alone,
        "sh",
        "-c",
        'mkdir -p /run/libvirt && mount --bind "$0" /run/libvirt && exec "$@"',
        str(folder),
    ]


def _end_guests(folder: Path, daemon: int) -> None:
    """End the guests in the mount namespace of ``daemon``, and those with files in ``folder``."""
    private = _mounts_of(daemon) - _mounts_of("self")
    for process in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            command, number = process.read_bytes(), process.parent.name
            is_ours = str(folder).encode() in command or private & _mounts_of(number)
            if is_ours and b"qemu-system" in command:
                subprocess.run(["kill", "-9", number], check=False)


def _mounts_of(process: int | str) -> set[Path]:
    """Return the mount namespace of a process; none if it has ended."""
    with suppress(OSError):
        return {Path(f"/proc/{process}/ns/mnt").readlink()}
    return set()


def _unreachable(uri: str) -> str:
    try:
        Libvirt(Runner(), uri, VIRSH).domains()
    except CommandFailed as error:
        return str(error)
    return ""
