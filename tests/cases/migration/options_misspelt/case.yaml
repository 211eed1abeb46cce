# virsh on the VM's host does not know one of the options.
changed:
  libvirt.migration: {options: --compresed}
facts:
  ha-host2:
    options: {--compresed: command 'migrate' doesn't support option --compresed}
