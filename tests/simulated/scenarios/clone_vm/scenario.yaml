steps:
  - run: clone_vm wbe1 copy1
  - run: clone_vm web1 copy1
