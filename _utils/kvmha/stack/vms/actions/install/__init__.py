"""Running an installer on the new disks of a VM, before the cluster starts it."""
