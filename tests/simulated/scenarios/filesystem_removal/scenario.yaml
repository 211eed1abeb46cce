# vmstore has the VMs, and fast is empty.
steps:
  - pillar: {"storage.filesystems[1]": null}
  - run: deploy
  - run: deploy allow=resource_restart
  - pillar:
      storage.filesystems[0]: {name: new, type: gfs2, device: /dev/disk/by-id/scsi-lab-gfs, mount: /srv/new}
  - run: deploy allow=resource_restart
