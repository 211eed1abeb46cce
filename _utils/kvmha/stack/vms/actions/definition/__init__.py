"""Creating and updating a VM from the pillar: its folder, disks and domain XML."""
