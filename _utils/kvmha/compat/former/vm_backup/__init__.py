"""See ``kvmha.compat.former``."""
