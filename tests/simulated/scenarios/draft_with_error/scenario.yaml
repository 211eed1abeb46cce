# With a typo in the pillar, jobs use the deployed one. A job that would apply the pillar refuses.
steps:
  - given: deploy
  - pillar: {"vms[1].memroy": 1GiB}
  - run: stop_vm db1 confirm=db1
  - run: start_vm db1
  - run: maintenance ha-host2 confirm=ha-host2 allow=resource_restart
  - run: maintenance ha-host2 end=True confirm=ha-host2 allow=resource_restart
  - run: rotate_key confirm=alpha
  - pillar: {"vms[1].memroy": null}
