"""Creating corosync's key, and deciding who gets it."""
