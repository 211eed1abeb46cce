# Of a device that stands, only what is said changes, and the timeouts that SBD needs.
example: lab
changed:
  corosync.quorum: {device: {model: net, votes: 1, net: {host: 192.168.56.2}}}
ours: [quorum.device.net.host]
