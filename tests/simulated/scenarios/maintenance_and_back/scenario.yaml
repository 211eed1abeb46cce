steps:
  - run: maintenance ha-host3 confirm=ha-host3
  - run: maintenance ha-host3 end=True move_back=True confirm=ha-host3
