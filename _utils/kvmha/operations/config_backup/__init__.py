"""Backups of the cluster's configuration: taking, comparing and restoring them."""
