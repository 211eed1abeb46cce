changed: {vm_backups: {directory: /mnt/nas, every: 1d}}
steps:
  - {run: delete_backup gone backup=20261227T220000Z confirm=gone, repeats: true}
  - {run: "backup_vm db1,web1", repeats: true}
  - given: maintenance ha-host3 confirm=ha-host3
