fencing.devices: []
