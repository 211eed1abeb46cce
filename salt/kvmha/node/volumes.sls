# On every node: volumes that have grown are seen in their size by the nodes that use them.
Active volumes are refreshed:
  clvm.sizes_current: []
