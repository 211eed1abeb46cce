# Whatever stops SBD would reset this host.
steps:
  - fault: nowayout ha-host3
  - fault: updates ha-host2 openssl
  - fault: updates ha-host3 openssl
  - run: maintenance ha-host3 confirm=ha-host3 allow=resource_restart
  - run: patch confirm=alpha allow=resource_restart
  - run: stop confirm=alpha
  - pillar: {corosync.system.priority: max}
  - run: deploy allow=cluster_stop
  - pillar: {corosync.crypto_cipher: aes128}
  - run: deploy allow=cluster_stop
  - pillar: {corosync.system.priority: null, corosync.crypto_cipher: null, "nodes[2]": null}
  - run: deploy allow=cluster_stop
