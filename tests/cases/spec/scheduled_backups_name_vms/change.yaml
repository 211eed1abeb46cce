vm_backups: {directory: /mnt/nas, every: 1d, hour: 22, full_every: 30d, prove_every: 7d, keep: 30, at_once: 2, vms: [ap1], exclude: [ap11]}
