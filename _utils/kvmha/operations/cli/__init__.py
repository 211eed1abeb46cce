"""The command ``kvmha`` on the master. See ADR 99."""
