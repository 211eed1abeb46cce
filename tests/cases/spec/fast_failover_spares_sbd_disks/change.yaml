fencing.fast_failover: true
fencing.sbd.devices[0]: /dev/disk/by-id/wwn-0x6001405aa11bb22cc33dd44ee55ff664-part1
storage.filesystems[0].device: /dev/disk/by-id/dm-uuid-part2-mpath-36001405aa11bb22cc33dd44ee55ff664
