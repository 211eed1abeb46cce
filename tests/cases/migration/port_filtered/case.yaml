# A firewall between two nodes.
changed:
  libvirt.migration:
    transport: tcp
    link: 1
facts:
  ha-host2:
    peers.ha-host1: '10.0.56.101, port 49215: timed out (hint: open 49152-49215/tcp, or
      libvirt.migration.port_min to port_max)'
