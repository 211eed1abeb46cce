"""The lowest layer, used everywhere: plans, errors, waiting, running programs, writing files."""
