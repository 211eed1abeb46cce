"""Several paths to one disk."""
