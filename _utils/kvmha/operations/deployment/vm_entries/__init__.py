"""Creating, changing and deleting VMs by their entries in the pillar. See ADR 113."""
