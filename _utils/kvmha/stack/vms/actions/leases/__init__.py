"""Disk leases, and their move to another filesystem. See ADR 83."""
