storage.filesystems[0].device: /dev/drbd/by-res/vmstore/0
storage.filesystems[2]: {name: single, type: xfs, device: /dev/drbd1, mount: /srv/single}
storage.filesystems[3]: {name: stacked, type: gfs2, device: /dev/vg/stacked, mount: /srv/stacked}
storage.volume_groups: [{name: vg, devices: [/dev/drbd2], access: shared, volumes: [{name: stacked, size: 1GiB}]}]
cib:
  resources:
    - {id: old, agent: "ocf:heartbeat:Filesystem", params: {device: /dev/drbd3, directory: /srv/old, fstype: ocfs2}}
