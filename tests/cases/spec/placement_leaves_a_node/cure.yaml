vms[0].avoid: [ha-host2]
