"""The directory of the backups: writing, reading and expiring them."""
