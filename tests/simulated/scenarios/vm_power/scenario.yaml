# A stopped VM stays stopped through a deployment, until it is started.
steps:
  - run: stop_vm web1,db1 confirm=web1,db1
  - given: deploy
  - run: start_vm db1
