"""Rules for all resources and constraints, derived or written out in the pillar."""
