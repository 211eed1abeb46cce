# XFS and ext4, mounted on one node at a time, alongside a cluster filesystem.
kvmha:
  cluster: {name: zeta}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
    - {name: ha-host3, id: 3, links: [192.168.56.103]}
  fencing:
    sbd:
      devices: [/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff661]
      watchdog_module: softdog
  storage:
    filesystems:
      - name: vmstore          # the first filesystem is the default for VMs
        device: /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff664
        mount: /srv/vmstore
      - name: dbfiles
        type: xfs
        device: /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff665
        mount: /srv/dbfiles
      - name: archive
        type: ext4
        device: /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff666
        mount: /srv/archive
        options: noatime
  vms:
    - name: web1
      memory: 4GiB
      disks: [{file: disk0.qcow2, size: 20GiB}]
      migrate: true            # not possible on dbfiles: such VMs restart with their filesystem
