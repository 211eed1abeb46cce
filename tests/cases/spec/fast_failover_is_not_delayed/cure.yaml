corosync.token: 4s
fencing.priority_delay: 0s
