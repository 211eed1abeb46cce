# The other levels move up again, and a node without a board needs none.
example: lab
part: fencing
changed:
  fencing.devices:
  - name: ipmi1
    agent: fence_ipmilan
    params: {ip: 10.0.0.11}
    nodes: [ha-host1]
