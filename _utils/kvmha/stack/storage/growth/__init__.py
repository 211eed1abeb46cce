"""Filesystems and physical volumes that grow into their enlarged devices: see ADR 94."""
