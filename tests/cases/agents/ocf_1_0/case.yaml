parameters:
  config: {required: true, unique: unique}
  force_stop: {type: boolean, default: "0"}
  speed: {type: integer, default: "0"}
  patience: {type: duration, default: 60s}
  hypervisor: {required: true, default: "qemu:///system"}
resources:
  - params: {config: /srv/a.xml, force_stop: "Yes", speed: "+10", patience: 1500ms}
  - params:
      config: ""
      force_stop: perhaps
      speed: 10s
      patience: long
      forcestop: "1"
      colour: red
  - params:
      config: $config
      speed: $speed
      patience: ""
      OCF_CHECK_LEVEL: "10"
      CRM_meta_timeout: "20000"
      trace_ra: "1"
problems:
  - "vms[1].force_stop: is not a valid boolean (hint: for example 0) [WRONG_KIND]"
  - "vms[1].speed: is not a valid integer (hint: for example 0) [WRONG_KIND]"
  - "vms[1].patience: is not a valid duration (hint: for example 60s) [WRONG_KIND]"
  - "vms[1].forcestop: is not a parameter of Guest (hint: did you mean 'force_stop'?) [UNKNOWN_OPTION]"
  - "vms[1].colour: is not a parameter of Guest (hint: known parameters: config, force_stop, speed, patience, hypervisor) [UNKNOWN_OPTION]"
  - "vms[1]: the parameter 'config', which Guest requires, is missing (hint: add config) [MISSING]"
