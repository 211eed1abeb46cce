"""Importing a VM of VMware or VirtualBox. See ADR 55."""
