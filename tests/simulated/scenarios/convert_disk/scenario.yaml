steps:
  - pillar: {"vms[0].disks[0].file": disk0.qcow2}
  - run: deploy
