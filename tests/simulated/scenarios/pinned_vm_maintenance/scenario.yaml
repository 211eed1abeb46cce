changed: {"vms[0].pinned_to": ha-host2, "vms[0].prefer": []}
steps:
  - run: maintenance ha-host2 confirm=ha-host2 allow=resource_restart
  - run: maintenance ha-host2 end=True confirm=ha-host2
