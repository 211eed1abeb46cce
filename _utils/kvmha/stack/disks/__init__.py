"""Block devices: which disk it is, what it carries, who uses it."""
