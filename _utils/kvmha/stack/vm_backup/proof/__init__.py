"""Proving that a backup boots."""
