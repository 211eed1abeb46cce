"""The record of what happened in the cluster, and who did it. See ADR 101."""
