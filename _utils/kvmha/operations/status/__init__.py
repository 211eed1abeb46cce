"""The status of a cluster, its drift, and the explanation of a placement."""
