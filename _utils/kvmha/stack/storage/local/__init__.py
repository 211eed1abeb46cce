"""XFS and ext4: filesystems that one node mounts at a time."""
