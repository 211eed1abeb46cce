"""Conversions of data that earlier releases stored: docs/reference/stored-formats.md."""
