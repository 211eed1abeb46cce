"""Set the SELinux labels of libvirt's files on the cluster's filesystems.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.vms.libvirt import selinux

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the labels to correct on this node; none without SELinux. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_selinux.plan
    """
    return _plan(spec).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Correct the labels. Safe at any time: the files of running VMs keep theirs.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_selinux.apply
    """
    cluster = load_own(__pillar__, spec)
    return _plan(spec).carry_out(expect, lambda: selinux.apply_labels(Runner(), cluster)).to_dict()


def _plan(spec: dict[str, Any] | None) -> Plan:
    if not selinux.is_enabled():
        return Plan()
    return selinux.plan_labels(Runner(), load_own(__pillar__, spec))
