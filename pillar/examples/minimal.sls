# A minimal cluster: two hosts and one shared disk for fencing.
# All other keys have defaults: see docs/reference/pillar.md.
kvmha:
  cluster: {name: alpha}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}   # name: output of `uname -n` on the host
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
  fencing:
    sbd:
      # A LUN of a few MiB with the same name on all hosts: see `ls -l /dev/disk/by-id`.
      devices: [/dev/disk/by-id/scsi-36001405aa11bb22cc33dd44ee55ff661]
