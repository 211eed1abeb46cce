# What stood on volumes has moved to disks: nothing of ours needs the volumes any longer.
example: shared_lvm
changed:
  vm_defaults: {migrate: false}
  storage.volume_groups[0].volumes:
    - {name: db1, size: 20GiB}
    - {name: images, size: 50GiB, access: shared}
  storage.volume_groups[1]:
    name: vg
    devices: [/dev/disk/by-id/scsi-lvm3]
    access: shared
    volumes: [{name: vms-db1, size: 1GiB}]
  storage.filesystems:
    - {name: vmstore, device: /dev/disk/by-id/scsi-vmstore, mount: /srv/vmstore}
    - {name: leases, device: /dev/disk/by-id/scsi-leases, mount: /srv/leases}
  libvirt.locking: none
  consent: {}
  vms:
    - {name: db1, memory: 1GiB, disks: [{file: system.raw, size: 20GiB}]}
