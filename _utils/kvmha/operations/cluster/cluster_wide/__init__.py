"""Changes that all nodes take at the same moment."""
