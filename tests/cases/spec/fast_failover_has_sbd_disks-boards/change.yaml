fencing.fast_failover: true
fencing.sbd: null
fencing.devices:
- {name: pdu, agent: fence_apc_snmp, params: {ip: 10.0.0.1}, ports: {ha-host1: 1, ha-host2: 2, ha-host3: 3}}
