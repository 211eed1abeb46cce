libvirt.migration.transport: ssh
