# A cluster that uses each kind of object in the parts of the pillar on which a failover depends.
kvmha:
  cluster: {name: beta}
  nodes:
    - {name: ha-host1, id: 1, links: [192.0.2.1], capacity: {memory: 64GiB, cpus: 8}}
    - {name: ha-host2, id: 2, links: [192.0.2.2], capacity: {memory: 64GiB, cpus: 8}}
    - {name: ha-host3, id: 3, links: [192.0.2.3], capacity: {memory: 64GiB, cpus: 8}}
  corosync:
    token: 8s
    interfaces: [{linknumber: 0, knet_link_priority: 2}]
    logging: {logger_subsys: [{subsys: QUORUM}]}
    uidgid: [{uid: hacluster}]
  fencing:
    sbd: {devices: [/dev/disk/by-id/scsi-sbd]}
    devices:
      - {name: pdu, agent: fence_apc_snmp, params: {ip: 192.0.2.9}, ports: {ha-host1: "1", ha-host2: "2", ha-host3: "3"}}
    levels: [{level: 1, devices: [pdu]}, {level: 2, devices: [sbd]}]
  storage:
    iscsi: {targets: [{iqn: "iqn.2026-01.com.example:san", portals: [192.0.2.8]}]}
    multipath: {aliases: [{name: data, wwid: "36001405aaaaaaaaaaaaaaaaaaaaaaaaa"}]}
    filesystems: [{name: vmstore, device: /dev/mapper/data, mount: /srv/vmstore}]
    volume_groups: [{name: vg-vms, devices: [/dev/disk/by-id/scsi-vg], volumes: [{name: db1, size: 1GiB}]}]
  vms: [{name: db1, memory: 8GiB}]
