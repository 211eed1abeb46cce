# A whole small site: three hosts, two switches, an iSCSI array, a NAS for backups, and five VMs.
# To see which failures it survives: kvmha check small_site.sls
#
# Prepare on each host: the addresses below, the bridges br-lan and br-dmz, and the mount /mnt/nas.
# The passwords go into a file that only the hosts get:
#
#   kvmha_secrets: {bmc: secret, array: secret}
kvmha:
  cluster: {name: works}
  nodes:                         # one link on each switch; capacity is the memory for VMs
    - {name: ash, id: 1, links: [172.16.1.21, 172.16.2.21], capacity: {memory: 56GiB}}
    - {name: elm, id: 2, links: [172.16.1.22, 172.16.2.22], capacity: {memory: 56GiB}}
    - {name: oak, id: 3, links: [172.16.1.23, 172.16.2.23], capacity: {memory: 56GiB}}
  time: {servers: [time1.example.org, time2.example.org]}

  fencing:                       # SBD is tried first, because it also works for a host without power
    sbd: {devices: [/dev/mapper/fence]}
    devices:
      - name: bmc-ash
        agent: fence_ipmilan
        params: {ip: 172.16.9.21, username: fence, lanplus: true}
        secrets: {password: bmc}
        nodes: [ash]
      - name: bmc-elm
        agent: fence_ipmilan
        params: {ip: 172.16.9.22, username: fence, lanplus: true}
        secrets: {password: bmc}
        nodes: [elm]
      - name: bmc-oak
        agent: fence_ipmilan
        params: {ip: 172.16.9.23, username: fence, lanplus: true}
        secrets: {password: bmc}
        nodes: [oak]

  storage:
    iscsi:
      targets:
        - iqn: iqn.2026-11.org.example:array
          portals: [172.16.3.10, 172.16.4.10]
          user: works
          secret: array
    multipath:
      aliases:
        - {name: fence, wwid: "36001405d27e81c94b0a4f3a8c5e60001"}
        - {name: guests, wwid: "36001405d27e81c94b0a4f3a8c5e60002"}
    filesystems:
      - {name: guests, type: gfs2, device: /dev/mapper/guests, mount: /srv/guests}

  vm_backups: {directory: /mnt/nas/works, every: 1d, keep: 14, prove_every: 7d}
  notifications:
    mail: {server: relay.example.org, sender: works@example.org, to: [it@example.org]}

  placement:
    apart: [{vms: [dns1, dns2]}]
  vms:
    - name: dns1
      memory: 1GiB
      priority: 100
      disks: [{file: root.qcow2, size: 20GiB, source: /srv/guests/images/linux.qcow2}]
      interfaces: [{bridge: br-lan}]
      monitor: {tcp: {host: 172.16.10.2, port: 53}}
    - name: dns2
      memory: 1GiB
      priority: 100
      disks: [{file: root.qcow2, size: 20GiB, source: /srv/guests/images/linux.qcow2}]
      interfaces: [{bridge: br-lan}]
      monitor: {tcp: {host: 172.16.10.3, port: 53}}
    - name: erp
      memory: 24GiB
      vcpus: 8
      disks:
        - {file: root.qcow2, size: 40GiB, source: /srv/guests/images/linux.qcow2}
        - {file: data.qcow2, size: 500GiB}
      interfaces: [{bridge: br-lan}]
      monitor: {guest_agent: true}
    - name: shop
      memory: 4GiB
      vcpus: 2
      disks: [{file: root.qcow2, size: 40GiB, source: /srv/guests/images/linux.qcow2}]
      interfaces: [{bridge: br-dmz}]
      monitor: {http: {url: "https://172.16.20.5/ready"}}
    - name: payroll
      os: windows
      memory: 8GiB
      vcpus: 2
      disks: [{file: system.qcow2, size: 120GiB, source: /srv/guests/images/windows.qcow2}]
      interfaces: [{bridge: br-lan}]
