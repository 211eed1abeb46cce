"""Snapshots of a VM: overlays on its disk files, and a catalogue in its folder. See ADR 52."""
