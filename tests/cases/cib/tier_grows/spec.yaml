# A third database: it is kept from both others, and counts for the start of the application.
example: ap_db
changed:
  vm_defaults: {migrate: false}
  vms[4]: {name: db3, tier: db, memory: 16GiB, vcpus: 4}
