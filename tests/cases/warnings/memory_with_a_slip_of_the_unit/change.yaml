vms[0].memory: 2M
vms[1].domain: {current_memory: 512K}
