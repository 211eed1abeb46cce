"""Switching VMs off and on."""
