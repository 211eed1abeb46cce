"""Can this VM run there? Also the SSH keys for live migration.

Moves, the migration matrix and new hosts share this one comparison, which takes one Salt job for
any number of VMs. The running domain decides, not its file: libvirt has resolved its machine type
and CPU, and changes may be waiting for a restart.
"""
