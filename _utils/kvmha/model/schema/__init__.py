"""How a key of the pillar is declared and read. Knows no subject."""
