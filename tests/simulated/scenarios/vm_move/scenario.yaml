# db1 migrates live; web1 has to restart. A node in maintenance takes neither.
steps:
  - run: move_vm db1 to=ha-host2
  - run: move_vm web1,db1 to=ha-host3 confirm=web1
