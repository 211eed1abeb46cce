"""Changes to VMs and their hosts, made with libvirt, the VMs' files and their XML."""
