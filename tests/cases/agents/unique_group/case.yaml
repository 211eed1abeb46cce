parameters:
  target: {unique: unique}
  number: {type: integer, unique: unique, default: "0"}
  label: {}
resources:
  - params: {target: t1, number: "1"}
  - params: {target: t1, number: "2"}
  - params: {target: t2, number: "1"}
  - params: {label: the same}
  - params: {label: the same}
  - params: {target: t1, number: "01"}
  - params: {target: t2}
  - params: {target: t2}
problems:
  - "vms[5]: has the same target, number as vms[0] (hint: Volume requires target, number to differ between resources) [NOT_UNIQUE]"
  - "vms[7]: has the same target as vms[6] (hint: Volume requires target, number to differ between resources) [NOT_UNIQUE]"
