cluster: {name: alpha}
nodes:
  - {name: ha-host1, id: 1, links: [192.168.56.101]}
  - {name: ha-host2, id: 2, links: [192.168.56.102]}
fencing: {sbd: {devices: [/dev/disk/by-id/scsi-sbd]}}
storage: {filesystems: [{name: vmstore, device: /dev/disk/by-id/scsi-vmstore, mount: /srv/vmstore}]}
vm_defaults:
  os: windows
  cpu: Skylake-Server-noTSX-IBRS
  machine: pc-q35-7.2
  type: kvm
  migrate: true
  start_timeout: 3min
  stop_timeout: 10min
vms:
  - name: win1
    os: windows
    memory: 8GiB
    freeze: false
    disks: [{file: system.raw, size: 64GiB, target: vda}]
    cdrom: /srv/vmstore/iso/windows.iso
    driver_disk: /srv/vmstore/iso/virtio-win.iso
