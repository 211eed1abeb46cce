fencing.fast_failover: true
vms[0].domain.devices.disks:
- {type: network, source: {protocol: rbd, name: vms/db1}, target: {dev: vdx}}
- {type: file, source: {file: /mnt/nas/db1.raw}, target: {dev: vdy}}
