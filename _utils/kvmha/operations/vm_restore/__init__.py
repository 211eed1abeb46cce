"""Restoring a VM from a backup of its data, and proving that a backup boots."""
