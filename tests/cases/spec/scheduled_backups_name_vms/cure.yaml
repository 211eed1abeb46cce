vm_backups.exclude: [ap1]
