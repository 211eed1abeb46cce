"""The cluster services of a node as a whole: stopping them, and restarts for new settings."""
