"""The resource agents that kvmha installs on the nodes, and the switch to them.

They are bash in Python strings because Salt copies only Python files to the nodes.
See docs/adr/0038-two-resource-agents.md and docs/adr/0062-a-mount-outlasts-its-disks-name.md.
"""
