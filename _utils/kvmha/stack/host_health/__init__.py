"""A sick host says so, takes no new VM, keeps those that run, and mends itself. See ADR 86."""
