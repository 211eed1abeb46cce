fencing.devices[2].params: {ip: 10.0.0.3}
