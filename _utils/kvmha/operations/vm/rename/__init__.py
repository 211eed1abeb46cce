"""Renaming a VM: ADR 92."""
