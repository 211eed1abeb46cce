# ha-host4 was taken out of the pillar while it runs db1; ap2 is new in the pillar.
all:
  members: [ha-host1, ha-host2, ha-host3, ha-host4]
  online: [ha-host1, ha-host2, ha-host3, ha-host4]
  resources: {lv-vg--vms-images: [ha-host1, ha-host2, ha-host3],
              fencing-sbd: [ha-host1], vm-db1: [ha-host4], vm-ap1: [ha-host2], vip-ap: [ha-host2]}
ha-host1: {domains: {}, heartbeats: {}}
ha-host3: {domains: {}, heartbeats: {}}
