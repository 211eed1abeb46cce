changed: {"vms[0].pinned_to": ha-host2, "vms[0].prefer": []}
steps:
  - fault: updates ha-host2 kernel
  - run: patch confirm=alpha allow=resource_restart
