"""Keeps a disk image's header from making root open arbitrary files. See ADR 96."""
