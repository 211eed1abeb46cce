"""Planned work on a running cluster: restarts of VMs, and maintenance of hosts."""
