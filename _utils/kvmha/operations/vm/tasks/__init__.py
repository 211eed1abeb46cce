"""Listing and cancelling tasks."""
