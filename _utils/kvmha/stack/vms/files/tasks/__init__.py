"""Long-running tasks on one VM: their lock, progress, limits, cancellation and outcome."""
