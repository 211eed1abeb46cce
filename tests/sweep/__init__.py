"""Every call and every write of the agents fails and hangs: see README.md."""
