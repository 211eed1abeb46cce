vms[0].avoid: [ha-host2, ha-host3]
