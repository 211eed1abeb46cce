"""Removing nodes that left the pillar."""
