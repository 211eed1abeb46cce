corosync.quorum: {device: {model: net, votes: 1, net: {host: 192.168.56.9}}}
qdevice: {minion: qnetd.example.org}
