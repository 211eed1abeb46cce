vm_backups: {directory: /srv/vmstore/backups, keep_daily: 7, keep_weekly: 4, keep_monthly: 6, rate: 80MiB}
vms[0].backup: {every: 4h, full_every: 28d, prove: true, prove_every: 28d, keep: 6, keep_daily: 3, keep_weekly: 0, keep_monthly: 12, rate: 50MiB}
