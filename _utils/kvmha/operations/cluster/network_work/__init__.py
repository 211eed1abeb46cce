"""Announced work on the network: corosync waits out an outage."""
