"""Checking and repairing a filesystem while no host has it mounted. See ADR 95."""
