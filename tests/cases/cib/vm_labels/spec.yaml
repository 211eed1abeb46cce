# Tags and descriptions do not reach the cluster.
example: lab
changed:
  vms[0].tags: [prod]
  vms[0].description: Shop
