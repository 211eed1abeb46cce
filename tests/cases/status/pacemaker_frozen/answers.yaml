# Pacemaker hangs on ha-host3; libvirtd is dead there too.
ha-host3:
  pacemaker: false
  dc: ""
  online: []
  resources: {}
  domains: {}
  heartbeats: {}
  errors:
    pacemaker: "'crm_mon --one-shot --inactive --output-as=xml' timed out: stopped after 5 s"
    libvirt: "virsh: cannot connect to the daemon"
