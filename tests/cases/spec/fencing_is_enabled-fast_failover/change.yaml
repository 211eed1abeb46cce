fencing.fast_failover: true
cib.resources: [{id: fencing-sbd, meta: {target-role: Stopped}}]
