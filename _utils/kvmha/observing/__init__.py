"""Observing a cluster: facts, then problems, then views."""
