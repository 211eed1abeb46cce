changed:
  vm_defaults: {type: qemu, memory: 32MiB, migrate: false}
  vm_backups: {directory: /mnt/nas}
steps:
  - given: deploy
  - run: create_vm app1 disk=1MiB bridge=br0
  - run: set_vm app1 disk=1MiB,2MiB tags=prod
  - run: delete_vm app1 confirm=app1 allow=data_loss
