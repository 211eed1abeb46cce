"""Which VMs of the cluster can migrate or start where. Each node answers by ``stack.migration``."""
