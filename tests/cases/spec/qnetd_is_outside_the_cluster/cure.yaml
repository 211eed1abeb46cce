corosync.quorum: {device: {model: net, votes: 1, net: {host: qnetd.example.org}}}
