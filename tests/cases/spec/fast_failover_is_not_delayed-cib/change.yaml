fencing.fast_failover: true
cib.properties.priority-fencing-delay: 30s
