# The cluster that `./demo` builds: three nodes, SBD, OCFS2, one Linux guest.
# Generous timeouts: the lab shares two cores with everything else.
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
      watchdog_timeout: 15s
      watchdog_module: softdog
  storage:
    filesystems:
      - name: vmstore
        device: /dev/disk/by-id/scsi-lab-vmstore
        mount: /srv/vmstore
        max_nodes: 4
  libvirt:
    networks:
      - {name: lan, type: direct, dev: vec0}
  vms:
    - name: web1
      type: qemu  # emulation: the lab has no KVM
      memory: 160MiB
      migrate: false  # the demo shows a failover, and saves the exchange of SSH keys
      heartbeat: serial
      start_timeout: 10min
      monitor_timeout: 5min
      disks:
        - {file: disk0.qcow2, size: 32MiB, source: "salt://kvmha-lab/linux.img"}
      interfaces:
        # This guest takes its IP address from the last byte: 192.168.56.201.
        - {network: lan, mac: "52:54:00:56:02:c9"}
  # The hosts and the emulated guest share few cores.
  deadlines: {answer: 2min, check: 30s, heartbeat: 10min, membership: 10min}
