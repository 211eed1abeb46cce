"""Updating the packages of all hosts, one at a time."""
