# Damage keeps a filesystem unmounted until it is repaired with consent. A stopped VM stays stopped.
steps:
  - given: stop_vm web1 confirm=web1
  - fault: leftovers /srv/vmstore/damage
  - run: check_filesystem vmstore confirm=vmstore
  - run: check_filesystem vmstore end=True confirm=vmstore
  - run: check_filesystem vmstore repair=True allow=resource_restart confirm=vmstore
  - run: check_filesystem vmstore repair=True allow=data_loss confirm=vmstore
    repeats: true
