# Once more when the public keys of all nodes are known.
Migration keys are authorized:
  libvirt_migration.ready: []
