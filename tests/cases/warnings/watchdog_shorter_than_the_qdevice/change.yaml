corosync.quorum: {device: {model: net, net: {host: qnetd.example.org, algorithm: lms}}}
