corosync.quorum: {device: {model: net, sync_timeout: 30s, net: {host: qnetd.example.org, algorithm: lms}}}
