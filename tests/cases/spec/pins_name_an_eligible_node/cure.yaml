vms[0].pinned_to: null
vms[1].prefer: null
