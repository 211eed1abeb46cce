"""Pillar keys of ``libvirt.migration``: live migration between the nodes."""

from __future__ import annotations

import re
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, optional_field

AGENT_USER = re.compile("[a-z][-a-z0-9]*")  # the names that VirtualDomain accepts in migrate_to
QEMU_GROUPS = ("libvirt-qemu", "qemu")  # Debian's, and that of the others


@immutable
class Migration:
    """``libvirt.migration``: live migration of virtual machines.

    ``transport`` applies to the control connection between the libvirt daemons. Guest memory
    uses separate connections, which are encrypted with TLS.
    """

    transport: str = field(
        "text",
        "Connection between the libvirt daemons. `tcp` has no authentication, and encrypts "
        "nothing, not even guest memory.",
        default="ssh",
        choices=("ssh", "tcp"),
        example="ssh",
    )
    encrypt: bool | None = optional_field(
        "boolean",
        "Whether guest memory is encrypted. Default: true, unless `transport` is `tcp`.",
        example=False,
    )
    user: str = field(
        "text",
        "User for `ssh`, a member of the group libvirt. The resource agent accepts only "
        "lower-case letters, digits and hyphens. Default: root.",
        default="",
        example="migrator",
    )
    link: int | None = optional_field(
        "integer",
        "Migration network, as an index into each node's `links`, starting at 0. Default: a "
        "link that corosync does not prefer, if one responds.",
        example=1,
        minimum=0,
        maximum=7,
    )
    port_min: int | None = optional_field(
        "integer",
        "First TCP port for migrations. Default: 49152.",
        example=49152,
        minimum=1024,
        maximum=65535,
    )
    port_max: int | None = optional_field(
        "integer",
        "Last TCP port for migrations. Default: 49215.",
        example=49215,
        minimum=1024,
        maximum=65535,
    )
    bandwidth: int | None = optional_field(
        "integer",
        "Bandwidth limit of one migration, in MiB per second. Default: 80 % of the link's speed, "
        "divided by `limit`.",
        example=500,
        minimum=1,
    )
    downtime: timedelta | None = optional_field(
        "duration",
        "Maximum downtime of the virtual machine at the end of a migration.",
        example="300ms",
    )
    options: str = field(
        "text",
        "Options for `virsh migrate`. The default slows down a guest that changes its memory "
        "faster than it can be sent. Options for post-copy are ignored.",
        default="--auto-converge",
        example="--auto-converge --parallel-connections 8",
    )
    limit: int | None = optional_field(
        "integer",
        "Maximum number of concurrent migrations per node. Default: 2, unless the cluster has "
        "another `migration-limit`.",
        example=2,
        minimum=1,
    )

    @property
    def encrypts(self) -> bool:
        """Whether guest memory must not travel as clear text."""
        return self.transport == "ssh" and self.encrypt is not False


def is_tunnelled(options: str) -> bool:
    """Return True if these options of virsh send guest memory through libvirt's connection."""
    return not {"--tunnelled", "--tunneled"}.isdisjoint(options.split())


def needs_tls(options: str) -> bool:
    """Return True if these ``virsh migrate`` options have neither ``--tunnelled`` nor ``--tls``."""
    return not is_tunnelled(options) and "--tls" not in options.split()
