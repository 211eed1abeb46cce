# A long watchdog timeout leaves room for the qdevice's own timeouts.
example: lab
changed:
  corosync.quorum: {device: {model: net, votes: 1, net: {host: 192.168.56.1}}}
  fencing.sbd.watchdog_timeout: 35s
ours: [quorum.device.sync_timeout, quorum.device.timeout]
