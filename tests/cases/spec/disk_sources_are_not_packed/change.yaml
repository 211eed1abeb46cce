vms[0].disks: [{file: os.raw, size: 1GiB, source: 'https://example.org/os.img.xz?latest'}]
