"""Restoring a backup of the configuration."""
