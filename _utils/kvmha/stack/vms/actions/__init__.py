"""Actions that change VMs and their hosts, using libvirt, the VMs' files and domain XML."""
