"""The deployment steps that run on the nodes, which are also used to detect drift."""
