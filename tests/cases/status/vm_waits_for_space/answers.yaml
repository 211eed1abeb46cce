ha-host1: {domains: {db1: paused}, io_paused: [db1]}
