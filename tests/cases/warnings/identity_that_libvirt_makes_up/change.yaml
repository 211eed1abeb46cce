vms[0].domain: {whole: true, devices: {interfaces: [{type: direct, source: {dev: eth1}}, {type: user}]}}
vms[0].interfaces: []
# This entry only adds to a card that has a MAC.
vms[1].interfaces: [{bridge: br0}]
vms[1].domain: {devices: {interfaces: [{type: bridge, source: {bridge: br0}, driver: {queues: 2}}]}}
