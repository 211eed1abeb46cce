vms[0].disks[0].source: salt://images/os.img
