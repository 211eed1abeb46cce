about: A fast failover after a power-off instead of a crash.
drills:
  - name: own
    proves: A host without power is fenced by a reservation.
    steps:
      - {name: power off, fault: power_off, node: "host-of:db1", fast_failover: true}
plan:
  - "own on gamma: A host without power is fenced by a reservation."
  - "interrupts: ha-host1 may be fenced or reboot"
  - "interrupts: db1, on ha-host1, may go down and restart elsewhere"
  - "1. power off: power_off on ha-host1"
  - "   allowed outcome: {ha-host2, ha-host3} with quorum; fenced: ha-host1"
  - "   allowed outcome: {ha-host1, ha-host2, ha-host3} with quorum; fenced: ha-host1"
  - "   required: fencing-reservation fences the host, and its first VM starts elsewhere within 10 s"
  - "timeouts: 858 s per step, 967 s for healing; every node heals itself if the master fails"
