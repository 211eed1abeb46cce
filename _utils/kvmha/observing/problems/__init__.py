"""The problems that the facts of a cluster show."""
