# A running VM restarts once, and a stopped one stays stopped.
steps:
  - given: rename_vm db1 confirm=db1
  - pillar: {"vms[1].name": sql, "vms[1].former_names": [db1]}
  - run: rename_vm sql confirm=sql
  - given: stop_vm web1 confirm=web1
  - pillar: {"vms[0].name": wiki, "vms[0].former_names": [web1]}
  - run: rename_vm wiki confirm=wiki
