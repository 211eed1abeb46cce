live: false
nodes:
  ha-host1:
    state: running
    persistent: true
    autostart: true
  ha-host2: {}
  ha-host3: {}
reach:
  ha-host1:
    paths:
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
      /var/lib/libvirt/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
  ha-host2:
    paths:
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
      /var/lib/libvirt/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
  ha-host3:
    paths:
      /dev/sdc:
        there: true
        block: true
        size: 5368709120
        serial: abc
        stable: /dev/disk/by-id/scsi-old1
      /var/lib/libvirt/images/old1.qcow2:
        there: true
        block: false
        size: 10737418240
