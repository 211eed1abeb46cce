fencing: true
parameters:
  action: {required: true}
  ip: {required: true, obsoletes: ipaddr}
  ipaddr: {required: true, deprecated: true}
  method: {type: select, default: onoff, choices: [onoff, cycle]}
  plug: {required: true, obsoletes: port}
  port: {required: true, deprecated: true}
  delay: {type: duration, default: "0"}
  switch: {required: true}
  path: {}
resources:
  - params:
      ip: 192.0.2.9
      switch: "1"
      pcmk_host_list: a,b
      pcmk_host_map: "a:1;b:2"
      pcmk_host_check: Static-List
      pcmk_delay_base: "a:5s;b:0"
      pcmk_delay_max: 15s
      pcmk_action_limit: "-1"
      pcmk_reboot_action: "off"
      pcmk_list_status_timeout: 2min
      pcmk_monitor_retries: "1"
      nodename: a
      priority: "10"
      provides: unfencing
      delay: 5s
  - params: {ipaddr: 192.0.2.9, switch: "1"}
  - params: {ip: 192.0.2.9, pcmk_host_argument: switch}
  - params:
      address: 192.0.2.9
      method: reset
      pcmk_hostlist: a,b
      pcmk_host_check: static
      pcmk_reboot_timeout: soon
      pcmk_off_retries: few
problems:
  - "vms[3].address: is not a parameter of fence_power (hint: list its parameters with crm_resource --show-metadata) [UNKNOWN_OPTION]"
  - "vms[3].method: is not one of onoff, cycle [NOT_A_CHOICE]"
  - "vms[3].pcmk_hostlist: is not a parameter of fence_power (hint: did you mean 'pcmk_host_list'?) [UNKNOWN_OPTION]"
  - "vms[3].pcmk_host_check: is not one of dynamic-list, static-list, status, none (hint: did you mean 'static-list'?) [NOT_A_CHOICE]"
  - "vms[3].pcmk_reboot_timeout: is not a valid duration (hint: for example 60s) [WRONG_KIND]"
  - "vms[3].pcmk_off_retries: is not a valid integer (hint: for example 2) [WRONG_KIND]"
  - "vms[3]: the parameter 'ip', which fence_power requires, is missing (hint: add ip) [MISSING]"
  - "vms[3]: the parameter 'switch', which fence_power requires, is missing (hint: add switch) [MISSING]"
