vms[0].prefer: []
vms[0].avoid: [ha-host1, ha-host2, ha-host3]
