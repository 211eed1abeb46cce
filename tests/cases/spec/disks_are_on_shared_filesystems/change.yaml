vms[0].disks[0].filesystem: vmstor
