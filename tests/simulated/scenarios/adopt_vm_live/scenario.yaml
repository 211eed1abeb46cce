steps:
  - fault: foreign_vm ha-host2
  - run: adopt_vm old1 live=True confirm=old1
