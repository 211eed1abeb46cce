fencing.fast_failover: true
corosync.token: 3s
fencing.priority_delay: 30s
