"""Removing a filesystem from the cluster after it has left the pillar."""
