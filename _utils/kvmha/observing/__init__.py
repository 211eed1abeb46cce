"""Observing a cluster: readers on the nodes report facts, which become problems and views."""
