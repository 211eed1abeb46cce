fencing.devices:
- {name: pdu, agent: fence_apc, params: {ip: 10.0.0.9, plug: 2}, ports: {ha-host1: 1}}
