vm_backups: {every: 1d}
