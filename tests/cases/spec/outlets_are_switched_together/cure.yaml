fencing.levels:
- {nodes: [ha-host1], level: 1, devices: [left, right]}
- {level: 2, devices: [sbd]}
