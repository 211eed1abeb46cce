# The other edits stay in the pillar: db1 keeps running, and corosync keeps its token.
steps:
  - given: deploy
  - pillar:
      corosync.token: 9s
      vms[1].state: absent
      vms[2]:
        {name: app1, type: qemu, migrate: false, memory: 32MiB, disks: [{file: disk0.raw, size: 1MiB}]}
  - run: deploy name=app*
  - pillar: {"vms[2].state": absent}
  - run: deploy name=app1
  - run: deploy name=app1 allow=resource_restart
