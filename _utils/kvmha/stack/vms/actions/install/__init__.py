"""Running an installer on the new disks of a VM, before the cluster starts it.

An unattended installer must not run twice or see other disks, so it runs outside the cluster.
"""
