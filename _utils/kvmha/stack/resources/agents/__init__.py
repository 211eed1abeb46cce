"""The resource agents that kvmha installs on the nodes, and the switch to them.

Their source is in the top-level folder ``agents``.
See docs/adr/0038-two-resource-agents.md.
"""
