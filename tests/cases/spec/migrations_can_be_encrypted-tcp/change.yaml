libvirt.migration: {transport: tcp, encrypt: true}
