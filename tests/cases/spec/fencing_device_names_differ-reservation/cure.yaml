fencing.devices[0].name: ipmi1
