"""Disks over the network."""
