"""The pillar's keys as typed data, with their reader. It does no I/O; ``cluster`` is the root."""
