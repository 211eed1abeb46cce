"""Shared storage: what is made on disks, and where it is mounted."""
