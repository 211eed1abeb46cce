# Once the VM is off and undefined, only from= tells on which host it was.
steps:
  - fault: foreign_vm ha-host2
  - run: adopt_vm old1 from=ha-host2 confirm=old1
