"""Cloning a VM or one of its snapshots.

A killed copy starts over, because all disks must be of one instant. There are no linked clones, so
no VM depends on another's directory. The TPM is copied, because a guest may need its keys to boot.
The clone starts only on request: it could take the static address of its source.
"""
