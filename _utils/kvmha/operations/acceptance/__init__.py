"""The acceptance test: one command that proves a cluster with the other jobs. See ADR 105."""
