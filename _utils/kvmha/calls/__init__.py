"""The functions that the master calls on a node."""
