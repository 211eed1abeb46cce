fencing.fast_failover: true
fencing.levels: [{level: 1, devices: [sbd]}]
