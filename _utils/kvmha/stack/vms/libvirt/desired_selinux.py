"""What SELinux needs so that libvirt can use the cluster's filesystems. See ADR 46.

Each place gets the type that the host's policy gives to libvirt's own folder for the purpose. What
libvirt has labelled for a VM is never touched.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Iterable, Iterator

from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.vms.libvirt.desired import lockspace

HOW_TO = "docs/how-to/selinux.md"
# For ``Types``: images, leases and logs.
MODELS = ("/var/lib/libvirt/images", "/var/lib/libvirt/lockd", "/var/log/libvirt/qemu")
MODULE = re.compile(r"kvmha_[0-9a-f]{8}")
_LOG = r"serial\.log(\.[0-9]+)?"
_UNLABELLED = ("unlabeled_t", "file_t", "default_t")
_OF_SVIRT = ("svirt_", "virt_content_t")
# virtlockd runs as virtlogd_t in Fedora's and SUSE's policy, and has its own type in Debian's.
_DAEMONS = ("virtlogd_t", "virtlockd_t")
_WRITE_IN = "(dir (getattr search write add_name remove_name))"
# Debian's policy runs the minion and kvmha's services as initrc_t, and confines what they start.
_PROGRAMS = (
    # virsh reads XML as /dev/stdin, or from a temporary folder through /proc/PID/root, and writes
    # screenshots to one.
    "(optional kvmha_virsh",
    "  (allow virsh_t initrc_t (fifo_file (open)))",
    "  (allow virsh_t initrc_t (dir (search)))",
    "  (allow virsh_t initrc_t (file (read)))",
    "  (allow virsh_t initrc_t (lnk_file (read)))",
    f"  (allow virsh_t initrc_tmp_t {_WRITE_IN})",
    "  (allow virsh_t initrc_tmp_t (file (create getattr open read write unlink))))",
    # The key for migrations is made in root's ~/.ssh, and virsh's ssh reads it there.
    "(optional kvmha_ssh",
    "  (allow ssh_keygen_t user_home_dir_t (dir (search)))",
    f"  (allow ssh_keygen_t ssh_home_t {_WRITE_IN})",
    "  (allow ssh_keygen_t ssh_home_t (file (create getattr open write)))",
    "  (allow virsh_ssh_t user_home_dir_t (dir (search)))",
    "  (allow virsh_ssh_t ssh_home_t (dir (getattr search)))",
    "  (allow virsh_ssh_t ssh_home_t (file (getattr open read)))",
    "  (allow virsh_t virsh_ssh_t (process (signal sigkill))))",
    # QEMU reads its certificate for migrations below /etc/pki.
    "(optional kvmha_tls",
    "  (allow virt_domain cert_t (dir (getattr search)))",
    "  (allow virt_domain cert_t (file (getattr open read))))",
    # vgcfgbackup and vgcfgrestore have their file in a temporary folder.
    "(optional kvmha_lvm",
    "  (allow lvm_t initrc_tmp_t (dir (getattr search open read write add_name remove_name)))",
    "  (allow lvm_t initrc_tmp_t (file (create getattr open read append lock rename))))",
)
# libvirt's daemons hang up unless they can read /proc/PID/stat of their client. SUSE's policy runs
# the minion and the watcher as unconfined_service_t.
_CLIENTS = tuple(
    f"(optional kvmha_{daemon}_{client}"
    f" (allow {daemon} {client} (dir (search)))"
    f" (allow {daemon} {client} (file (getattr open read))))"
    for daemon in (*_DAEMONS, "virtqemud_t")
    for client in ("initrc_t", "unconfined_service_t")
)


@immutable
class Types:
    """The policy's types for libvirt's files, and those of the folders ``above`` the mounts."""

    images: str
    leases: str
    logs: str
    above: tuple[str, ...] = ()

    @property
    def knows_libvirt(self) -> bool:
        """False if the policy's module for libvirt is missing or disabled."""
        return self.images.startswith("virt")


@immutable
class Wrong:
    """A file or folder that has the type ``found``, and needs ``wanted``."""

    path: str
    found: str
    wanted: str


def filesystems(spec: ClusterSpec) -> list[Filesystem]:
    """Return the filesystems with files of libvirt; others are not ours to label."""
    return [item for item in spec.storage.filesystems if folders(spec, item)]


def folders(spec: ClusterSpec, filesystem: Filesystem) -> list[str]:
    """Return the folders and files on ``filesystem`` that belong to VMs, pools and leases."""
    mount = filesystem.mount
    paths = [lockspace(mount)] if spec.lockspace == filesystem else []
    for vm in spec.vms:
        if filesystem in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)):
            paths.append(f"{mount}/{vm.name}")
        paths += [disk.file for disk in vm.disks]
    paths += [pool.path.rstrip("/") for pool in spec.libvirt.pools if pool.present]
    return sorted({path for path in paths if f"{path}/".startswith(f"{mount}/")})


def type_of(label: str) -> str:
    """Return the type in ``user:role:type:level``; a file without a label has unlabeled_t."""
    return [*label.split(":"), "", ""][2] or _UNLABELLED[0]


def label_of(kind: str) -> str:
    """Return the whole label for a file of the type ``kind``."""
    return f"system_u:object_r:{kind}:s0"


def judged(types: Types, mount: str, path: str, label: str) -> Wrong | None:
    """Return what is wrong with the ``label`` of ``path``, if kvmha may correct it.

    Categories and sVirt's types show that a VM may be using the file, on any host. Leases and logs
    need their exact type. Anything else keeps a type that somebody chose.
    """
    found = type_of(label)
    if found.startswith(_OF_SVIRT) or label.count(":") > 3:
        return None
    if f"{path}/".startswith(f"{lockspace(mount)}/"):
        wanted = types.leases
    elif re.fullmatch(f"{re.escape(mount)}/[^/]+/{_LOG}", path):
        wanted = types.logs
    else:
        wanted = types.images if found in (*_UNLABELLED, *types.above) else found
    return Wrong(path, found, wanted) if found != wanted else None


def summary(wrong: Collection[Wrong]) -> str:
    """Return the first wrong label, and how many follow."""
    first, *others = wrong
    more = f", and {len(others)} more" if others else ""
    return f"{first.path} is {first.found} instead of {first.wanted}{more}"


def module(types: Types, mounts: Iterable[str]) -> tuple[str, str]:
    """Return the name and the CIL text of the policy module; the name changes with the text."""
    text = "\n".join([*_contexts(types, mounts), *_rules(types), *_PROGRAMS, *_CLIENTS]) + "\n"
    return f"kvmha_{hashlib.sha256(text.encode()).hexdigest()[:8]}", text


def plan_module(name: str, installed: Collection[str], mounts: Collection[str]) -> Plan:
    """Return what makes ``name`` the only module of ours."""
    if [*installed] == [name]:
        return Plan()
    new = f"{name}, for libvirt's files in {', '.join(mounts)}"
    old = ", ".join(installed) or None
    return Plan((Change.between("selinux:module", old, new, Disruption.RELOAD),))


def mount_point(mount: str, types: Types) -> Change:
    """Return the change that creates or labels the folder beneath ``mount``."""
    return Change(Action.RUN, f"selinux:mount point {mount}", None, f"label as {types.images}")


def labelling(mount: str, wrong: Collection[Wrong] = ()) -> Change:
    """Return the change that corrects labels below ``mount``; without ``wrong`` it is a preview."""
    text = f"label for libvirt: {summary(wrong)}" if wrong else "label for libvirt, once mounted"
    return Change(Action.RUN, f"selinux:{mount}", None, text)


def _contexts(types: Types, mounts: Iterable[str]) -> Iterator[str]:
    """Yield the defaults to which restorecon, and libvirt after a VM's stop, set labels back.

    The policy spells its own patterns with ``.*``, and semodule refuses one that it has already.
    """
    for mount in sorted(mounts):
        top = re.sub(r"([.+*?^$|()\[\]{}\\])", r"\\\1", mount)
        for pattern, of, kind in (
            (f"{top}(/.+)?", "any", types.images),
            (rf"{top}/\.virtlockd(/.+)?", "any", types.leases),
            (f"{top}/[^/]+/{_LOG}", "file", types.logs),
        ):
            yield f'(filecon "{pattern}" {of} (system_u object_r {kind} ((s0) (s0))))'


def _rules(types: Types) -> Iterator[str]:
    """Yield what lets the daemons create their own files in folders of images.

    Labels alone do not: virtlogd replaces a log at each start and rotation, and virtlockd creates
    its folder when libvirt starts, which fails otherwise.
    """
    for daemon in _DAEMONS:
        yield f"(optional kvmha_{daemon}"
        yield from (f"  (allow {daemon} {kind} (dir (getattr search)))" for kind in types.above)
        yield f"  (allow {daemon} {types.images} {_WRITE_IN})"
        for kind in (types.images, types.leases):  # while the leases move
            yield f"  (allow {daemon} {kind} (lnk_file (getattr read unlink)))"
        yield f'  (typetransition {daemon} {types.images} dir ".virtlockd" {types.leases}))'
    yield f'(typetransition virtlogd_t {types.images} file "serial.log" {types.logs})'
