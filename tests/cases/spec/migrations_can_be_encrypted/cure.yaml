libvirt.migration.options: --auto-converge
