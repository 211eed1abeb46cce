fencing.fast_failover: true
storage.ocfs2.stack: o2cb
fencing.sbd.watchdog_timeout: 60s
