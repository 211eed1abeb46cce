"""Changing the CD of a VM, and booting from it."""
