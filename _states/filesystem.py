"""Create XFS and ext4 filesystems on shared disks."""

from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged

__version__ = "0.1.0"


def __virtual__():
    return loadable("filesystem", __version__)


def formatted(name, filesystem=None, spec=None, allow="data_loss"):
    """Ensure an XFS or ext4 filesystem exists on its disk.

    Run this on one node only. A matching filesystem is not formatted again. Data is overwritten
    only on disks listed in ``consent:overwrite`` in the pillar.

    :param str filesystem: Name in ``storage.filesystems``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        Filesystem data exists:
          filesystem.formatted:
            - filesystem: data
    """
    target = filesystem or name
    return converged(__salt__, __opts__, name, "filesystem.plan", target, spec, allow=allow)
