"""Volume groups that the cluster shares."""
