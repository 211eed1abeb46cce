# On every node, for the VMs that run there.
Disks of running VMs have their place and size:
  libvirt_disk.current: []
