changed:
  vms[1].interfaces: [{bridge: br0}]
steps:
  - run: import_vm /srv/vmstore/in/vm.ova name=web1
  - run: import_vm /srv/vmstore/in/vm.ova networks=br0
  - pillar: {"vms[1].interfaces[0].mac": "00:50:56:ab:02:c9"}
  - run: import_vm /srv/vmstore/in/vm.ova networks=br0 name=twin virtio=True
