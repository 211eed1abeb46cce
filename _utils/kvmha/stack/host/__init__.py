"""A host by itself: platform, packages, services, names, firewall."""
