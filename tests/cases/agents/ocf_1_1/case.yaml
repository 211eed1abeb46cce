parameters:
  address: {required: true, unique: endpoint}
  port: {type: integer, default: "80", unique: endpoint, reloadable: true}
  state: {unique: state, default: /run/Service-Service.state}
  mode: {type: select, default: fast, choices: [fast, Safe], reloadable: true}
  endpoint: {deprecated: true}
resources:
  - params: {address: 192.0.2.1, port: "80", mode: Safe}
  - params: {address: 192.0.2.1, port: "81", mode: safe}
  - params: {address: 192.0.2.1, port: "080"}
    ops:
      - [monitor, {interval: 10s, role: Master, timeout: 10s}]
      - [monitor, {interval: 11s, role: Slave, timeout: "39"}]
      - [start, {timeout: "20000ms"}]
      - [stop, {timeout: 1s}]
problems:
  - "vms[1].mode: is not one of fast, Safe (hint: did you mean 'Safe'?) [NOT_A_CHOICE]"
  - "vms[2]: has the same address, port as vms[0] (hint: Service requires address, port to differ between resources) [NOT_UNIQUE]"
notes:
  - "vms[2]: the timeout of monitor, 39, is less than the 40s that Service advises"
