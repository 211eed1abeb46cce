fencing.devices[1].ports: {ha-host2: 1}
