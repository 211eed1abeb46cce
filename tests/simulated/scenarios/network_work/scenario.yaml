steps:
  - run: network_work duration=30 confirm=alpha
  - run: network_work duration=9h confirm=alpha
  - run: network_work duration=1h end=True confirm=alpha
  - run: network_work confirm=alpha
  - run: network_work duration=2h confirm=alpha
  - run: network_work duration=5min confirm=alpha
  - run: network_work end=True confirm=alpha
  - pillar: {fencing.sbd.devices: []}
  - run: network_work confirm=alpha
