"""Taking one backup of one VM."""
