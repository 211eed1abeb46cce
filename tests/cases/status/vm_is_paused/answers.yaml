# Somebody has suspended db1, and Pacemaker sees nothing.
ha-host1: {domains: {db1: paused}}
