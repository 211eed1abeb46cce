"""The parts of one host, and how each gets to its desired state. It runs on the nodes."""
