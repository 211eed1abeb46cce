# Read when the daemon starts.
example: lab
changed:
  corosync.system: {sched_rr: false, priority: max, qb_ipc_type: shm}
  corosync.resources: {watchdog_device: "off", system: {load_15min: {max: "8.5", poll_period: 5s}}}
ours: [system.sched_rr]
