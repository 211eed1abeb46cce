"""Fencing: SBD, watchdogs and devices that power off a failed node."""
