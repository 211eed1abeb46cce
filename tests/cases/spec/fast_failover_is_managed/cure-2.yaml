fencing.fast_failover: false
