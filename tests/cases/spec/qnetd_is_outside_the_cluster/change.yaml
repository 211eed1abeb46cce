corosync.quorum: {device: {model: net, votes: 1, net: {host: 192.168.56.102}}}
