"""Deploying some VMs, and nothing else. See ADR 113."""
