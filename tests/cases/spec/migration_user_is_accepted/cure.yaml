libvirt.migration.user: virt-mig
