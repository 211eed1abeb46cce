# The cluster behind the page. These VMs get files of their own, so that commands can change them.
# app1 has to restart when it moves; the others migrate live.
cluster: {name: alpha}
nodes:
  - {name: ha-host1, id: 1, links: [192.168.56.101]}
  - {name: ha-host2, id: 2, links: [192.168.56.102]}
  - {name: ha-host3, id: 3, links: [192.168.56.103]}
fencing:
  sbd: {devices: [/dev/disk/by-id/scsi-lab-sbd], watchdog_timeout: 15s, watchdog_module: softdog}
storage:
  filesystems:
    - {name: vmstore, device: /dev/disk/by-id/scsi-lab-vmstore, mount: /srv/vmstore, max_nodes: 5}
    - {name: fast, type: gfs2, device: /dev/disk/by-id/scsi-lab-gfs, mount: /srv/fast, max_nodes: 5}
vm_backups: {directory: /mnt/nas}
vm_defaults: {type: qemu, memory: 512MiB}
vms:
  - name: web1
    description: The shop's web server
    tags: [prod, web]
    memory: 8GiB
    vcpus: 4
    disks: [{file: disk0.qcow2, size: 20GiB}]
    interfaces: [{bridge: br0}]
  - name: db1
    description: Orders and customers
    tags: [prod, db]
    memory: 32GiB
    vcpus: 8
    disks: [{file: disk0.qcow2, size: 20GiB}, {file: disk1.qcow2, size: 500GiB}]
    interfaces: [{bridge: br0}]
  - name: app1
    tags: [test]
    memory: 4GiB
    migrate: false
    disks: [{file: disk0.qcow2, size: 40GiB}]
    interfaces: [{bridge: br0}]
