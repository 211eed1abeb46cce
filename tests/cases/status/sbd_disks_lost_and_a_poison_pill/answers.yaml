# ha-host1 has lost two of three disks; on the third ha-host3 is told to reset.
ha-host1:
  slots:
    /dev/disk/by-id/scsi-sbd-c: {ha-host1: clear, ha-host2: clear, ha-host3: reset}
  errors:
    slots of /dev/disk/by-id/scsi-sbd-a: no response within 5.5 s
    slots of /dev/disk/by-id/scsi-sbd-b: no response within 5.5 s
