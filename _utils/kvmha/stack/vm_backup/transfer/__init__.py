"""Moving disks to and from the directory of the backups, in one pass. See ADR 53.

A backup first finds the clusters with data. That fixes the file's layout, so it is written and
hashed from front to back. A restore reads the newest layer first, and skips the clusters that it
already has. A wrong checksum shows only after the data is written, so a restore that overwrites a
volume must verify in a pass of its own.
"""
