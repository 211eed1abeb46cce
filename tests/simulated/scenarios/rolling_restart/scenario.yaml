# corosync reads this option only at its start, and nodes may differ in it.
steps:
  - pillar: {corosync.system.priority: max}
  - run: deploy allow=cluster_stop
