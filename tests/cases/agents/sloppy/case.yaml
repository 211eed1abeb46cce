parameters:
  bare: {}
  twice: {type: integer}
  cookie: {required: true, default: /var/lib/cookie}
  dampen: {type: duration, default: 5s}
  penalty: {type: score, default: -INFINITY}
  listen: {default: "5672"}
  umask: {default: "077"}
  danger: {}
  wait: {type: duration}
  flag: {type: boolean, default: "NO"}
resources:
  - params:
      bare: anything
      twice: "2"
      cookie: text
      dampen: "30"
      penalty: "-100"
      listen: localhost
      umask: u=rwx
      danger: "yes"
      wait: 2min
      flag: ja
    ops: [[start, {timeout: 1s}], [stop, {timeout: 1s}], [monitor, {timeout: 1s}], [stop, {}]]
  - params: {twice: two, flag: ""}
problems:
  - "vms[1].twice: is not a valid integer (hint: for example 5) [WRONG_KIND]"
