"""Manages VM snapshots as overlays on the disk files, listed in the VM's folder. See ADR 52."""
