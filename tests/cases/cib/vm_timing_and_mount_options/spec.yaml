# Every key of VMs and filesystems that the CIB shows.
example: lab
changed:
  storage.filesystems[0].type: ocfs2
  storage.filesystems[0].options: noatime
  validate: {}
  vms[0].stopped: true
  vms[0].start_timeout: 3min
  vms[0].stop_timeout: 4min
  vms[0].monitor_interval: 20s
  vms[0].monitor_timeout: 45s
