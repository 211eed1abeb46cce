"""Backups of the data of VMs, their restore, and the proof that they boot."""
