# How VMs move for all of them, parameters of one, and a lease that is on another filesystem.
example: live_migration
changed: {libvirt.uplink_timeout: 2min}
