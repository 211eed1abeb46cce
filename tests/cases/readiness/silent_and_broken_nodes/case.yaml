example: lab
seen:
  ha-host1: null
  ha-host2:
    cmap: null
  ha-host3:
    errors:
      the CIB: Pacemaker is not running on this node
    cib: ''
