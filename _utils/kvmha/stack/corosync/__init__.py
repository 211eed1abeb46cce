"""corosync: membership, links and votes."""
