fencing.fast_failover: true
as_found: [hosts, corosync, fencing, services]
