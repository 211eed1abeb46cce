"""Taking a VM that runs beside the cluster under its control."""
