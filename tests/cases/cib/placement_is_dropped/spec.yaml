# What nobody wants any more goes; the strategy says that nothing is counted.
example: placement
changed:
  vm_defaults: {migrate: false}
  placement: {strategy: default}
