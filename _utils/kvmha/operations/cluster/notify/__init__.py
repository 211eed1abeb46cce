"""Sending a test notification from each node."""
