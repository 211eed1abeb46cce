The cluster runs on this node:
  kvmha.services_running: []

corosync runs as its file says:
  corosync.reloaded:
    - require:
      - kvmha: The cluster runs on this node
