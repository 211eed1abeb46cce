vms[0].name: web2
