live: false
nodes:
  ha-host1:
    state: running
    persistent: true
    autostart: true
  ha-host2:
    state: shut off
    persistent: true
  ha-host3: {}
reach:
  ha-host1:
    paths:
      /srv/vmstore/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
  ha-host2:
    paths:
      /srv/vmstore/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
  ha-host3:
    paths:
      /srv/vmstore/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
