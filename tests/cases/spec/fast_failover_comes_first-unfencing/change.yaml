fencing.fast_failover: true
fencing.devices:
- {name: scsi, agent: fence_scsi, nodes: [ha-host1, ha-host2, ha-host3]}
