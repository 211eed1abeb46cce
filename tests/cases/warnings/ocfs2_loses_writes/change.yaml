vms[0].domain:
  devices:
    disks:
      - {target: {dev: vda}, driver: {io: native}}
      - {target: {dev: vdx}, driver: {io: io_uring}, source: {file: /srv/vmstore/more.raw}}
      - {target: {dev: vdy}, driver: {io: threads}, source: {file: /srv/vmstore/safe.raw}}
      - {target: {dev: vdz}, driver: {io: native}, source: {file: /srv/vmstore/base.raw}, readonly: true}
    raw:
      - <disk type='file'><driver io='native'/><source file='/srv/vmstore/x.raw'/><target dev='vdw'/></disk>
storage.filesystems[0].options: noatime,async,barrier=0
