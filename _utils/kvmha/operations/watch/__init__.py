"""Following a cluster in a terminal."""
