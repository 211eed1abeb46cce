"""Taking a filesystem that has left the pillar out of the cluster."""
