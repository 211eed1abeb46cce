libvirt.migration: {options: --auto-converge --compressed}
