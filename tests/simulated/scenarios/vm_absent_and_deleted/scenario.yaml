# Nothing tells the deleted VM from a mistyped name. That is said before the package is installed.
steps:
  - pillar: {"vms[0].state": absent}
  - given: deploy allow=resource_restart
  - given: delete_disks web1 confirm=web1 allow=data_loss
  - fault: uninstall ha-host2 sbd
  - run: deploy
  - pillar: {"vms[0]": null}
  - given: deploy
