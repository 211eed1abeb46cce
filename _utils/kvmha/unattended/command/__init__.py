"""The command ``kvmha`` on each host, which needs neither Salt nor the pillar."""
