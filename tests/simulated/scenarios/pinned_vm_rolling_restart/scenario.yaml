changed: {"vms[0].pinned_to": ha-host2, "vms[0].prefer": []}
steps:
  - pillar: {stack.corosync.corosync.priority: max}
  - run: deploy allow=cluster_stop
