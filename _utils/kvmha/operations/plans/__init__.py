"""A deployment's plan as data, and its preview and report. No I/O."""
