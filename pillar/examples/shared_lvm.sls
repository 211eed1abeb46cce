# Two SLES hosts with shared LVM on a SAN: VMs use logical volumes instead of files.
# lvmlockd and DLM lock volume group changes across the nodes.
kvmha:
  cluster: {name: delta}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
  fencing:
    sbd:
      devices: [/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff661]
      watchdog_module: iTCO_wdt
  storage:
    lvm: {backend: lvmlockd}   # the default; clvmd on SLES 12 and older
    volume_groups:
      - name: vg-vms
        devices:
          - /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff662
          - /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff663
        access: exclusive      # each volume is active on one node at a time
        volumes:
          - {name: db1, size: 200GiB}
          - {name: images, size: 50GiB, access: shared}    # active on all nodes
          # To remove a volume, set `state: absent` and copy the consent from the refusal message.
          - {name: old1, size: 20GiB, state: absent}
  consent:
    overwrite: ["/dev/vg-vms/old1 5ea1c0de4f7a a logical volume of 20480 MiB"]
