# A fixed delay of SBD replaces the priority delay and the random one.
example: minimal
part: fencing
changed: {fencing.fast_failover: true}
