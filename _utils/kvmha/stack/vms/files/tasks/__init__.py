"""Work of hours on one VM: its lock, progress, limits, cancellation and outcome."""
