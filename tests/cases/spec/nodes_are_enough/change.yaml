nodes: [{name: ha-host1, id: 1, links: [192.168.56.101]}]
vms[1].prefer: []
validate: {failover: true}
