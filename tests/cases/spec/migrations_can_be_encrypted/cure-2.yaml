libvirt.migration.encrypt: false
