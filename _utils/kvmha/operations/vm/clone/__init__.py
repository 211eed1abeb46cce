"""Cloning a VM or one of its snapshots."""
