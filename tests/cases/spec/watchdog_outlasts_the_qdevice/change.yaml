fencing.sbd.devices: []
corosync.quorum: {device: {model: net, votes: 1, sync_timeout: 30s, net: {host: qnetd.example.org, algorithm: ffsplit}}}
