storage.multipath.aliases: [{name: bulk, wwid: "36001405abcdef0123456789abcdef012"}]
storage.filesystems[0].device: /dev/mapper/blk
fencing.sbd.devices: [/dev/mapper/sbd]
