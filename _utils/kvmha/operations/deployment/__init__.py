"""The run of the orchestration: members, restarts, the proof of a failover, the report."""
