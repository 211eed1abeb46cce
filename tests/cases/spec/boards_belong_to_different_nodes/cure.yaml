fencing.devices[2].nodes: [ha-host3]
