# What is said of a node is laid over what it has for VMs.
example: placement
changed:
  vm_defaults: {migrate: false}
  cib.nodes:
  - name: ha-host1
    attributes: {rack: a}
    utilization: {memory: 1000, licences: 2}
