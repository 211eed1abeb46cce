"""A sick host says so, takes no new VM, and keeps those that run. See ADR 86."""
