"""The list of VMs."""
