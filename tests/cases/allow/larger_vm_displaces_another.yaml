# A VM is away for what was changed of another.
example: placement
before: {vm_defaults: {migrate: false}}
after: {vm_defaults: {migrate: false}, "vms[4].priority": 1000, "vms[4].memory": 56GiB}
hits: [dns1]
