# The VM's host takes the snapshot; for a stopped VM, a node with the storage does the work.
steps:
  - run: snapshot_vm db1 before-update
  - given: stop_vm db1 confirm=db1
  - {run: revert_vm db1 before-update confirm=db1, repeats: true}
  - run: delete_snapshot db1 before-update confirm=db1
