"""The CD drive of a VM, its medium, and booting from it. See ADR 102."""
