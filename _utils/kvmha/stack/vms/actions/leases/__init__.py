"""Restores virtlockd's disk leases, and moves them to another filesystem. See ADR 83."""
