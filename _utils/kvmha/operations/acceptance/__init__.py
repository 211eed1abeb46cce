"""The acceptance test: one command that tests a cluster by running other jobs. See ADR 105."""
