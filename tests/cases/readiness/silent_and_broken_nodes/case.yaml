example: lab
seen:
  ha-host1: null
  ha-host2:
    cmap: null
  ha-host3:
    crm:
      pacemaker: false
      dc: ''
