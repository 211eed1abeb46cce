"""Manage the lockspace: the directory on a shared filesystem that holds virtlockd's leases."""

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.host import system as host
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import user_errors
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage.schema import Filesystem
from kvmha.vms.libvirt import desired as libvirt_desired
from kvmha.vms.libvirt import system_selinux as selinux

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def lockspace_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation of the lockspace directory. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 virtlockd.lockspace_plan
    """
    return _plan(load_own(__pillar__, spec)).to_dict()


@user_errors
def lockspace_apply(
    spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create the lockspace directory; its filesystem must be mounted on this node.

    Safe to run at any time. The directory is never removed, because a lease may still be held.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 virtlockd.lockspace_apply
    """
    cluster = load_own(__pillar__, spec)
    plan = _plan(cluster)
    plan.refuse_stale(expect)
    filesystem = cluster.lockspace
    if plan and filesystem:
        if not _is_mounted(filesystem):
            raise KvmhaError(
                f"cannot create the lockspace: {filesystem.mount} is not mounted here",
                hint=f"check that resource fs-{filesystem.name} is started: crm_mon -1r",
            )
        files.make_folder(libvirt_desired.lockspace(filesystem.mount), mode=0o700)
        selinux.apply_labels(Runner(), cluster)
    return plan.to_dict()


def _plan(cluster: ClusterSpec) -> Plan:
    filesystem = cluster.lockspace
    if filesystem is None:
        return Plan()
    folder = libvirt_desired.lockspace(filesystem.mount)
    if _is_mounted(filesystem) and Path(folder).is_dir():
        return Plan()
    return Plan((Change(Action.CREATE, f"folder:{folder}", None, "for virtlockd's leases"),))


def _is_mounted(filesystem: Filesystem) -> bool:
    return host.type_at(filesystem.mount) == filesystem.type
