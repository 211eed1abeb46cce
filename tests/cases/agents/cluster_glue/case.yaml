fencing: true
parameters:
  device: {}
  hostlist: {required: true}
  bypass: {type: boolean}
resources:
  - params: {device: /dev/a, hostlist: a b, pcmk_delay_max: "30"}
    ops: [[monitor, {interval: 1h, timeout: 15s}]]
  - params: {device: /dev/a, hostlist: a b, pcmk_host_list: b}
  - params: {bypass: maybe}
problems:
  - "vms[2].bypass: is not a valid boolean (hint: for example true or false) [WRONG_KIND]"
  - "vms[2]: the parameter 'hostlist', which external/disk requires, is missing (hint: add hostlist) [MISSING]"
notes:
  - "vms[0]: the timeout of monitor, 15s, is less than the 20 that external/disk advises"
