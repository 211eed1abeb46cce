# ha-host3 has lost its power and was fenced a minute ago; its VM is on ha-host1 now.
all:
  members: [ha-host1, ha-host2]
  votes: 2
  online: [ha-host1, ha-host2]
  offline: [ha-host3]
  resources:
    fencing-sbd: [ha-host1]
    dlm: [ha-host1, ha-host2]
    lv-vg--vms-images: [ha-host1, ha-host2]
    fs-vmstore: [ha-host1, ha-host2]
    vm-db1: [ha-host1]
    vm-ap1: [ha-host2]
    vm-ap2: [ha-host1]
    vip-ap: [ha-host2]
  fencing_history:
    - {action: reboot, target: ha-host3, client: pacemaker-controld.871, origin: ha-host2,
       status: success, delegate: ha-host2, completed: "2026-11-27 17:59:02Z"}
ha-host1:
  domains: {db1: running, ap2: running}
  heartbeats: {db1: 48300, ap2: 4200000000}
  links:
    - {number: 0, peer: ha-host2, connected: true}
    - {number: 0, peer: ha-host3, connected: false}
    - {number: 1, peer: ha-host2, connected: true}
    - {number: 1, peer: ha-host3, connected: false}
ha-host3: null
