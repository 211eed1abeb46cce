fencing.sbd: {devices: [/dev/disk/by-id/scsi-sbd]}
