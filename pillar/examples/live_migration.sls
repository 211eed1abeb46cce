# Two nodes with live migration. Disk locks prevent a VM from running on both.
kvmha:
  cluster: {name: delta}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101, 10.0.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102, 10.0.56.102]}
  fencing:
    sbd:
      devices: [/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff661]
      watchdog_timeout: 15s
      watchdog_module: iTCO_wdt
  storage:
    filesystems:
      - name: vmstore
        device: /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff664
        mount: /srv/vmstore
      - name: dbstore
        device: /dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff665
        mount: /srv/dbstore
  libvirt:
    migration:
      transport: ssh          # tcp encrypts nothing, and trusts anyone who has a node's address
      user: ''                # root; any other user must be in the group libvirt on every node
      link: 1                 # send guest memory over the dedicated link
      port_min: 49152         # firewalls between the nodes must allow this range and SSH
      port_max: 49183
      bandwidth: 900          # MiB/s per VM, in place of a share of the link's speed
      downtime: 300ms         # longest pause of the guest at the end of a migration
      options: --auto-converge   # throttle a guest that changes memory faster than it is sent
      limit: 2                # concurrent migrations per node
    locking: virtlockd        # prevents anyone from starting a VM twice
    lockspace: vmstore
  vms:
    - name: db1
      filesystem: dbstore
      memory: 32GiB
      vcpus: 8
      disks: [{file: system.qcow2, format: qcow2, size: 40GiB, source: "salt://images/sles.qcow2"}]
      interfaces: [{bridge: br0}]
      migrate: true
      migrate_to_timeout: 15min     # 32 GiB at 900 MiB/s, plus memory that changes meanwhile
      migrate_from_timeout: 3min
      # Any parameter of ocf:heartbeat:VirtualDomain; here a longer pause for a busy database.
      params: {migration_downtime: 1000, shutdown_mode: agent}
    - name: build1
      filesystem: vmstore
      memory: 4GiB
      disks: [{file: disk0.qcow2, size: 40GiB}]
      # No live migration: this VM is forced off and started on another node.
      migrate: false
      params: {force_stop: true}
