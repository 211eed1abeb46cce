"""Set the SELinux labels of libvirt's files on the cluster's filesystems.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the labels to correct on this node; none without SELinux. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_selinux.plan
    """
    return handlers.libvirt_host.Labels(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Correct the labels. Safe at any time: the files of running VMs keep theirs.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_selinux.apply
    """
    return handlers.libvirt_host.Labels(_here(spec)).apply(expect).to_dict()
