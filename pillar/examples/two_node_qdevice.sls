# Two hosts with a qdevice, which gets a third vote from a qnetd server outside the cluster.
# The third vote makes a majority possible, so SBD can run diskless.
kvmha:
  cluster: {name: delta}
  nodes:
    - {name: kvm-a, id: 1, links: [192.168.30.11]}
    - {name: kvm-b, id: 2, links: [192.168.30.12]}
  corosync:
    quorum:
      device:
        model: net
        votes: 1
        sync_timeout: 30s
        # `on` and `required` need certificates on the nodes: see docs/how-to/fencing.md.
        net: {host: qnetd.example.org, algorithm: ffsplit, tls: "off"}
  fencing:
    sbd:
      devices: []
      watchdog_timeout: 35s      # must exceed sync_timeout, the time a quorum decision may take
      watchdog_module: iTCO_wdt
