"""The part of ``ocf:kvmha:VirtualDomain`` that migrates a VM, or keeps it running where it is.

See docs/adr/0059-a-failed-migration-costs-nothing.md.
"""

from __future__ import annotations

# Private node attributes, which are not in the CIB, each followed by the VM's resource.
PROGRESS = "kvmha-progress-"  # on the source, until the outcome is in the CIB: percent, from 1
CANCEL = "kvmha-cancel-"  # on the source: "yes" ends the migration
