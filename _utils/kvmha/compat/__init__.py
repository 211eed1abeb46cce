"""The module names by which the units of earlier releases start their programs."""
