vms[0].migrate: true
libvirt.migration: {user: virt_mig}
