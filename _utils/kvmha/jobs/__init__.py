"""The machinery of every job on the master: runner, lock, health checks, calls to the nodes."""
