"""``kvmha check``: the errors of a pillar, and the failures that it survives."""
