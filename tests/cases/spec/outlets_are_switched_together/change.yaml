fencing.devices:
- {name: left, agent: fence_apc, params: {ip: 10.0.0.8}, ports: {ha-host1: 1}}
- {name: right, agent: fence_apc, params: {ip: 10.0.0.9}, ports: {ha-host1: 1}}
