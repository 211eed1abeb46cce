fencing.devices:
- {name: ipmi1, agent: fence_ipmilan, params: {ip: ha-host2-bmc.example.org}, nodes: [ha-host1]}
- {name: virt, agent: fence_virsh, params: {ip: 10.0.0.9}, ports: {ha-host2: ha-host3, ha-host3: ha-host2}}
