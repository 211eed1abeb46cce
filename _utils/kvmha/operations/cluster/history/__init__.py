"""List the history of the cluster from the master."""
