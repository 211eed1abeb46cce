"""Views of a cluster for people and for programs."""
