changed: {vm_backups: {directory: /mnt/nas}}
steps:
  - {run: "backup_vm db1,web1", repeats: true}
