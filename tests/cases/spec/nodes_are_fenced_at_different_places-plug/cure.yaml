fencing.devices[0].ports: {ha-host1: 1, ha-host2: 2, ha-host3: 3}
