fencing.devices:
- {name: pdu, agent: fence_apc, params: {ip: 10.0.0.9}, ports: {ha-host1: 1, ha-host2: 2, ha-host3: 2}}
