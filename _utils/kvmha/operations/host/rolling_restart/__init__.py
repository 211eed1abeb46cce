"""Restarting the cluster services, one node at a time."""
