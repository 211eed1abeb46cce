"""See ``kvmha.upgrades.former_modules``."""
