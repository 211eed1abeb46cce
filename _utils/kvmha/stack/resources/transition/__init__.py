"""Changing a running cluster: the forecast for its VMs, the change, and the outcome."""
