"""SELinux on this host: kvmha's policy module, and the labels on the cluster's filesystems.

Without SELinux, no function starts a program.
"""

from __future__ import annotations

import errno
import os
import platform
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.host import host, platforms
from kvmha.stack.storage import answers
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.libvirt import desired_selinux, format_conf
from kvmha.stack.vms.libvirt.desired import QEMU_CONF, lockspace
from kvmha.stack.vms.libvirt.desired_selinux import HOW_TO, Types, Wrong

ENFORCE = Path("/sys/fs/selinux/enforce")
_TOOLS = "install policycoreutils, which brings SELinux's tools"


def is_enabled() -> bool:
    """Return True if SELinux is enforcing or permissive."""
    return ENFORCE.exists()


def is_enforcing() -> bool:
    """Return True if SELinux denies what its policy does not allow."""
    return is_enabled() and ENFORCE.read_bytes().startswith(b"1")


def confines_vms(spec: ClusterSpec) -> bool:
    """Return True if, under SELinux, libvirt gives a VM without ``seclabel`` a dynamic label.

    The pillar decides, then this host's qemu.conf, then the platform.
    """
    conf = {**format_conf.parse(files.read(QEMU_CONF) or ""), **spec.libvirt.qemu_conf}
    default = platforms.confines_vms(platform.freedesktop_os_release())
    has_driver = "selinux" in str(conf.get("security_driver", "selinux"))
    return has_driver and bool(conf.get("security_default_confined", default))


def plan_policy(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan to install kvmha's policy module, and to label the lockspace's mount point.

    The labels are those of the local directory, while the cluster filesystem is not mounted on it.
    libvirt needs the module and the labels before it starts. Reads no cluster filesystem.
    """
    types = _types(runner, spec)
    if types is None:
        return Plan()
    mounts = _mounts(spec)
    module = desired_selinux.plan_module(
        desired_selinux.module(types, mounts)[0], _installed(runner), mounts
    )
    points = (desired_selinux.mount_point(mount, types) for mount in _idle_points(spec, types))
    return Plan((*module.changes, *points))


def apply_policy(runner: Runner, spec: ClusterSpec) -> None:
    """Install kvmha's policy module, and label the lockspace's unmounted mount point.

    The module replaces its predecessor in one transaction.
    """
    types = _types(runner, spec)
    if types is None:
        return
    (name, text), installed = desired_selinux.module(types, _mounts(spec)), _installed(runner)
    if installed != [name]:
        with tempfile.TemporaryDirectory() as folder:
            files.write(f"{folder}/{name}.cil", text)
            former = [f"--remove={other}" for other in installed if other != name]
            argv = ["semodule", *former, f"--install={folder}/{name}.cil"]
            runner.run(argv, timeout=900, hint=f"see {HOW_TO}")
    for mount, wrong in _idle_points(spec, types).items():
        files.make_folder(mount)
        _correct(types, mount, wrong)


def plan_labels(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan to correct the SELinux labels on the filesystems that are mounted here.

    While the policy module is missing, shared filesystems that are not mounted yet are listed too.
    """
    types = _types(runner, spec)
    if types is None:
        return Plan()
    wrong = _wrong_labels(spec, types)
    changes = [desired_selinux.labelling(mount, listed) for mount, listed in wrong.items()]
    shared = (item.mount for item in desired_selinux.filesystems(spec) if item.is_shared)
    awaited = [mount for mount in shared if not host.type_at(mount)]
    if awaited and desired_selinux.module(types, _mounts(spec))[0] not in _installed(runner):
        changes += map(desired_selinux.labelling, awaited)
    return Plan(tuple(changes))


def apply_labels(runner: Runner, spec: ClusterSpec) -> None:
    """Correct the SELinux labels on the mounted filesystems. Safe while VMs run, on any host."""
    if types := _types(runner, spec):
        for mount, wrong in _wrong_labels(spec, types).items():
            _correct(types, mount, wrong)


def mislabelled(runner: Runner, spec: ClusterSpec) -> dict[str, str]:
    """Return mount point -> the wrong labels on it, where SELinux enforces them."""
    types = _types(runner, spec) if is_enforcing() else None
    wrong = _wrong_labels(spec, types) if types else {}
    return {mount: desired_selinux.summary(listed) for mount, listed in wrong.items()}


def migration_blockers(root: Element) -> Iterator[str]:
    """Yield why the running domain ``root`` would lose its disks during a live migration.

    With a dynamic label, the target host relabels the disks with SELinux categories of its own
    choice. On GFS2, the source host sees the new labels at once, and denies access to the guest
    that still runs there. On OCFS2, the source host does not see them at once.
    """
    label = root.xpath("string(seclabel[@model='selinux'][@type='dynamic']/label)")
    if not label or not is_enforcing():
        return
    paths = root.xpath("devices/disk[not(readonly or shareable)]/source/@file | os/nvram/text()")
    for mount, mounted in host.mounts().items():
        is_used = any(path.startswith(f"{mount}/") for path in paths)
        if is_used and mounted["type"] == "gfs2" and not host.has_one_label(mount):
            yield (
                f"its dynamic SELinux label would take its files in {mount} from it (hint: give it "
                f"a static label and restart it, see {HOW_TO}#live-migration-on-gfs2)"
            )


def label_beneath(runner: Runner, mount: str) -> None:
    """Relabel the directory hidden under the mount ``mount``: virtlockd writes there at boot."""
    if is_enabled():
        script = 'umount --lazy --internal-only --no-mtab "$0" && restorecon "$0"'
        runner.run(["unshare", "--mount", "--propagation=private", "sh", "-c", script, mount])


def _types(runner: Runner, spec: ClusterSpec) -> Types | None:
    """Return the SELinux types for libvirt's files on this host; None if nothing needs labels."""
    if not is_enabled() or "libvirt" in spec.as_found or not (mounts := _mounts(spec)):
        return None
    above = sorted({str(folder) for mount in mounts for folder in Path(mount).parents})
    argv = ["matchpathcon", "-n", "-m", "dir", *desired_selinux.MODELS, *above]
    images, leases, logs, *rest = map(
        desired_selinux.type_of, runner.run(argv, hint=_TOOLS).stdout.split()
    )
    types = Types(images, leases, logs, tuple(sorted(set(rest) - {images})))
    return types if types.knows_libvirt else None


def _mounts(spec: ClusterSpec) -> list[str]:
    return [filesystem.mount for filesystem in desired_selinux.filesystems(spec)]


def _installed(runner: Runner) -> list[str]:
    listed = runner.run(["semodule", "--list-modules"], timeout=300, hint=_TOOLS).stdout
    return sorted(filter(desired_selinux.MODULE.fullmatch, listed.split()))


def _idle_points(spec: ClusterSpec, types: Types) -> dict[str, list[Wrong]]:
    """Return the wrong labels under the lockspace's mount point, while it is not mounted.

    They matter because libvirt starts before the cluster mounts it.
    """
    if spec.lockspace is None or host.type_at(mount := spec.lockspace.mount):
        return {}
    wrong = list(_check_labels(types, mount, [mount, lockspace(mount)]))
    if not Path(mount).exists():
        wrong = [Wrong(mount, "missing", types.images)]
    return {mount: wrong} if wrong else {}


def _wrong_labels(spec: ClusterSpec, types: Types) -> dict[str, list[Wrong]]:
    wrong = {}
    for filesystem in desired_selinux.filesystems(spec):
        mount = filesystem.mount
        if host.type_at(mount) == filesystem.type and not host.has_one_label(mount):
            answers.before_reading(spec, filesystem)
            wrong[mount] = list(_check_labels(types, mount, sorted(set(_paths(spec, filesystem)))))
    return {mount: listed for mount, listed in wrong.items() if listed}


def _paths(spec: ClusterSpec, filesystem: Filesystem) -> Iterator[str]:
    """Yield libvirt's files on ``filesystem``, and the folders above them. Follows no link."""
    mount = Path(filesystem.mount)
    yield str(mount)
    for top in desired_selinux.folders(spec, filesystem):
        if os.path.realpath(top) != top:
            continue
        yield from (str(path) for path in (Path(top), *Path(top).parents) if mount in path.parents)
        for folder, below, names in os.walk(top):
            yield from (f"{folder}/{name}" for name in (*below, *names))


def _check_labels(types: Types, mount: str, paths: list[str]) -> Iterator[Wrong]:
    for path in paths:
        with suppress(FileNotFoundError):
            if wrong := desired_selinux.judged(types, mount, path, files.label(path)):
                yield wrong


def _correct(types: Types, mount: str, wrong: list[Wrong]) -> None:
    """Correct the ``wrong`` labels. Each is checked again first: a VM may have started since."""
    for item in _check_labels(types, mount, [item.path for item in wrong]):
        try:
            _set_label(item.path, desired_selinux.label_of(item.wanted), mount)
        except OSError as error:
            if error.errno != errno.ENOENT:
                text = f"cannot label {item.path} as {item.wanted}: {error.strerror}"
                hint = f"check that the filesystem has extended attributes; see {HOW_TO}"
                raise KvmhaError(text, hint=hint) from None


def _set_label(path: str, label: str, mount: str) -> None:
    """Label ``path``, lifting the lockspace's append-only flag for that if necessary.

    If this is interrupted, the next deployment sets the flag again.
    """
    is_protected = path == lockspace(mount) and Path(path).is_dir() and files.is_append_only(path)
    if is_protected:
        files.set_append_only(path, False)
    files.set_label(path, label)
    if is_protected:
        files.set_append_only(path, True)
