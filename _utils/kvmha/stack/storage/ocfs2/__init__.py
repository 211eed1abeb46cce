"""OCFS2, under Pacemaker and with its own cluster stack."""
