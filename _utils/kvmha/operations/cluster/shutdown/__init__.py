"""Stopping and starting the whole cluster."""
