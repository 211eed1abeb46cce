fencing.sbd.devices: [/dev/mapper/sbd1]
fencing.sbd.watchdog_timeout: 15s
storage.iscsi.targets: [{iqn: "iqn.2026-11.com.example:san1", portals: [192.168.56.1, 192.168.57.1], noop_timeout: 6s}]
storage.multipath:
  defaults: {no_path_retry: queue, polling_interval: 10}
  aliases: [{name: sbd1, wwid: "3600a0980000000000000000000000001", options: {no_path_retry: 12}}]
