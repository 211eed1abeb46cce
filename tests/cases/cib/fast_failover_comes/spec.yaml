# The reservation goes before SBD and the board.
example: lab
part: fencing
changed:
  fencing.devices:
  - name: ipmi1
    agent: fence_ipmilan
    params: {ip: 10.0.0.11}
    nodes: [ha-host1]
  fencing.fast_failover: true
