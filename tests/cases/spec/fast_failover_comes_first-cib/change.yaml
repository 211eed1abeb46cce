fencing.fast_failover: true
cib.resources:
- {id: board, agent: 'stonith:fence_ipmilan', params: {ip: 10.0.0.1, pcmk_host_list: ha-host1}}
cib.fencing_levels: [{target: ha-host1, index: 4, devices: [board]}]
