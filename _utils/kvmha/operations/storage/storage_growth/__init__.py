"""The steps of a deployment that grow physical volumes and filesystems."""
