"""Moving VMs to another node."""
