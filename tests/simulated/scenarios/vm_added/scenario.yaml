steps:
  - pillar:
      vms[2]:
        {name: app1, type: qemu, migrate: false, memory: 32MiB, disks: [{file: disk0.raw, size: 1MiB}]}
  - run: deploy
