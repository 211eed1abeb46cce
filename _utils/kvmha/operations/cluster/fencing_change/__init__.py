"""Changes of SBD disks and fence devices, during which every node can be fenced."""
