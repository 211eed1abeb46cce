fencing.sbd.devices[0]: /dev/disk/by-id/scsi-sbd
