fencing.devices[0].params: {ip: ha-host1-bmc.example.org}
fencing.devices[1].ports: {ha-host2: ha-host2, ha-host3: ha-host3}
