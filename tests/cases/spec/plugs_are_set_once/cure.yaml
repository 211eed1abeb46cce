fencing.devices[0].params: {ip: 10.0.0.9}
