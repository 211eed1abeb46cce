"""Random work, faults and kills on a cluster in the lab: ``python -m tests.chaos``."""
