vm_backups.directory: /mnt/nas
