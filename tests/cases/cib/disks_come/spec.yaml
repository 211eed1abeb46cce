# A watchdog that fenced alone is not waited for any longer once there are disks, whatever its timeout was.
example: diskless
part: fencing
changed:
  fencing.sbd.devices: [/dev/disk/by-id/scsi-sbd]
