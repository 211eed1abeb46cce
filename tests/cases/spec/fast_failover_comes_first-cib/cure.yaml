cib.resources: []
cib.fencing_levels: []
fencing.devices:
- {name: board, agent: fence_ipmilan, params: {ip: 10.0.0.1}, nodes: [ha-host1]}
