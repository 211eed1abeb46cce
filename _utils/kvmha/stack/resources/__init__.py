"""VMs, storage and fencing as Pacemaker's resources, and their agents."""
