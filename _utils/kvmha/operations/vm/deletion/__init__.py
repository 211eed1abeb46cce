"""Deleting the files of a former VM."""
