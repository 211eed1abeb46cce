"""Backups of what describes a cluster: taking, comparing and restoring them."""
