changed: {"vms[0].pinned_to": ha-host2, "vms[0].prefer": []}
steps:
  - pillar: {corosync.system.priority: max}
  - run: deploy allow=cluster_stop
