cluster: {name: alpha}
nodes:
  - {name: ha-host1, id: 1, links: [192.168.56.101]}
  - {name: ha-host2, id: 2, links: [192.168.56.102]}
fencing: {sbd: {devices: [/dev/disk/by-id/scsi-sbd]}}
storage: {filesystems: [{name: vmstore, device: /dev/disk/by-id/scsi-vmstore, mount: /srv/vmstore}]}
vms:
  - name: app1
    memory: 2GiB
    disks: [{file: disk0.raw, size: 60GiB}]
    install: {iso: /srv/iso/server.iso, cmdline: auto}
