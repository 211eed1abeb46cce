"""The first pillar of a new cluster: what the hosts have, the questions, and the file."""
