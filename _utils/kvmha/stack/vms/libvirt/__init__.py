"""libvirt's daemon, its networks and pools, and live migration."""
