steps:
  - given: stop_vm web1,db1 confirm=web1,db1
  - {run: rotate_key live=True confirm=alpha, repeats: true}
