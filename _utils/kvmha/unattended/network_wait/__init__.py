"""The service kvmha-network-wait, which lets the hosts wait out a loss of their network: ADR 88."""
