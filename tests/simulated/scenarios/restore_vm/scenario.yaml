steps:
  - run: restore_vm db1 confirm=db1
  - {run: restore_vm db1 confirm=db1 allow=data_loss, repeats: true}
  - run: restore_vm db1 to=db2
  - run: prove_backup db1
  - fault: hang web1
  - run: prove_backup web1
  - fault: foreign_vm ha-host2
  - run: restore_vm db1 to=old1
