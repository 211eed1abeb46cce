"""The readers of a node's facts. They run in its minion."""
