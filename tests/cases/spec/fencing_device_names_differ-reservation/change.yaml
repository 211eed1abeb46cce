fencing.fast_failover: true
fencing.devices:
- {name: reservation, agent: fence_ipmilan, params: {ip: 10.0.0.1}, nodes: [ha-host1]}
