# Three nodes need no delay.
example: minimal
part: fencing
changed:
  fencing.fast_failover: true
  nodes[2]:
    name: ha-host3
    id: 3
    links: [192.168.56.103]
