"""Creating, listing, deleting and reverting to the snapshots of a VM."""
