"""Restarting one VM."""
