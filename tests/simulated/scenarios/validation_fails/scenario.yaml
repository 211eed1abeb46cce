# A deployment succeeds only if each guest with a serial heartbeat shows that it runs.
changed:
  deadlines.heartbeat: 1s
steps:
  - fault: hang db1
  - fault: uninstall ha-host2 sbd
  - given: deploy
