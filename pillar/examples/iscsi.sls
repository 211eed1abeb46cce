# Three nodes with VM storage on iSCSI, with mutual CHAP and two paths.
# `python -m lab up --iscsi --pillar pillar/examples/iscsi.sls` provides this target.
kvmha:
  cluster: {name: alpha}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
    - {name: ha-host3, id: 3, links: [192.168.56.103]}
  corosync: {token: 10s}
  fencing:
    sbd:
      devices: [/dev/disk/by-id/scsi-lab-sbd]
      watchdog_module: softdog
  storage:
    iscsi:
      initiator_prefix: iqn.2026-11.com.example
      targets:
        - iqn: iqn.2026-11.lab.kvmha:san
          portals: ["192.168.56.1:3260", "192.168.56.2:3260"]
          user: lab-initiator
          secret: san
          mutual_user: lab-target
          mutual_secret: san.back
          startup: automatic
          noop_interval: 2s
          noop_timeout: 3s
    multipath:
      defaults: {user_friendly_names: "no"}
      blacklist:
        devnodes: ["^ubd[a-z]"]
        wwids: ["3600508b1001c.*"]
      aliases:
        - name: vmstore
          wwid: "360000000000000000e00000000010001"
    filesystems:
      - {name: vmstore, device: /dev/mapper/vmstore, mount: /srv/vmstore, max_nodes: 4}
