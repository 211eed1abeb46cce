ha-host1: {domains: {db1: paused}, io_paused: [db1], io_causes: {db1: its disk vda has no space left}}
