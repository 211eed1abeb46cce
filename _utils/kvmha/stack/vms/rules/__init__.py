"""Validation rules and warnings for the pillar's VMs and libvirt settings."""
