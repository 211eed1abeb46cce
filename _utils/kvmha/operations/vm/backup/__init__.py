"""Backing up VMs and proving their backups on request; ``stack.vm_backup`` does the work."""
