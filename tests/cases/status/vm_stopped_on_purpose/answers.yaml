# Nothing runs db1, since somebody stopped it; what remains of it is a failed monitor elsewhere.
all:
  resources: {lv-vg--vms-images: [ha-host1, ha-host2, ha-host3], vm-db1: [],
              fencing-sbd: [ha-host1], vm-ap1: [ha-host2], vm-ap2: [ha-host3], vip-ap: [ha-host2]}
ha-host1: {domains: {}, heartbeats: {}}
ha-host2:
  marks:
    - {address: "cib:primitive/vm-db1/meta@target-role", about: vm-db1, code: STOPPED, how: set,
       seconds: 600,
       text: vm-db1 was stopped on purpose 10 min ago (target-role=Stopped)}
  failures: ["vm-ap1_monitor_20000 on ha-host1: not running, Fri Nov 27 17:00:00 2026"]
