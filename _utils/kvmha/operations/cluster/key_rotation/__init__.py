"""Replacing corosync's key."""
