# The cluster `lived_in` of tests/pieces/pillars.py, in which the answers in recorded/ were given.
# web1 has to restart when it moves; db1 migrates live.
example: lab
changed:
  validate: {}
  storage.filesystems[0].max_nodes: 5
  storage.filesystems[1]:
    {name: fast, type: gfs2, device: /dev/disk/by-id/scsi-lab-gfs, mount: /srv/fast, max_nodes: 5}
  vms[1]:
    name: db1
    type: qemu
    memory: 32MiB
    heartbeat: serial
    migrate: true
    disks: [{file: disk0.raw, size: 1MiB, source: "salt://kvmha-lab/heartbeat.img", bus: ide}]
