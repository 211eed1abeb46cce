# On every node, for the VMs that run there.
Disks of running VMs are up to date:
  libvirt_disk.current: []
