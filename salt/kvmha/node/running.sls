The cluster runs on this node:
  kvmha.services_running: []

corosync has loaded its configuration:
  corosync.reloaded:
    - require:
      - kvmha: The cluster runs on this node
