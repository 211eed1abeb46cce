# One host never returns. The tier comes before the priority.
changed:
  vms[0].priority: 1
  vms[1].priority: 2
  vms[2].priority: 3
  vms[3].priority: 4
up: [ha-host1, ha-host2]
steps:
  - order: [start vm-db2, start vm-db1]
    order_too: [start vm-db2, start vm-ap2, start vm-ap1]
