"""The service ``kvmha-notifications``: it reports, mends its host, and relays a power-off."""
