"""Restoring a VM from a backup of its data."""
