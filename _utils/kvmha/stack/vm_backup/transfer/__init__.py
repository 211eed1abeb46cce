"""Moving disks to and from the directory of the backups, in one pass. See ADR 74."""
