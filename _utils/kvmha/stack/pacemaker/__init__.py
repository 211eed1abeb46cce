"""Pacemaker's library: the CIB, the cluster's state, and its programs."""
