# The cluster that calls.yaml asks about. Every release must accept it.
kvmha:
  cluster: {name: alpha}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
    - {name: ha-host3, id: 3, links: [192.168.56.103]}
  fencing:
    sbd: {devices: [/dev/disk/by-id/scsi-compat-sbd]}
  storage:
    filesystems:
      - {name: vmstore, device: /dev/disk/by-id/scsi-compat-vmstore, mount: /srv/compat}
  libvirt:
    networks: [{name: lan, type: bridge, bridge: br0}]
    pools:
      - {name: images, type: dir, path: /srv/images, volumes: [{name: seed.qcow2, size: 1GiB}]}
  vms:
    - {name: web1, memory: 32MiB, disks: [{file: disk0.raw, size: 1MiB}]}
