corosync.quorum: {device: {model: net, votes: 1, net: {host: db1.example.org}}}
qdevice: {minion: db1}
