vms[0].disks: [{file: os.raw, size: 1GiB}]
