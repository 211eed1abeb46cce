fencing.devices:
- {name: ipmi1, agent: fence_ipmilan, params: {ip: 10.0.0.1}, nodes: [ha-host1]}
- {name: ipmi2, agent: fence_ipmilan, params: {ip: 10.0.0.2}, nodes: [ha-host2]}
- {name: ipmi3, agent: fence_ipmilan, params: {ip: 10.0.0.2}, nodes: [ha-host3]}
