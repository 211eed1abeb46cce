libvirt: {migration: {transport: tcp}}
vms[0].domain: {devices: {graphics: [{type: vnc, listen: 0.0.0.0}]}}
