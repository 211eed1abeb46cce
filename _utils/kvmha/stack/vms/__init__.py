"""Virtual machines: where they run, their disks, how they are monitored."""
