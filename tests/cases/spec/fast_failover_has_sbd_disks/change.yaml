fencing.fast_failover: true
fencing.sbd.devices: []
