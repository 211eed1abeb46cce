validate: {}
vms[0].pinned_to: gone
vms[1].pinned_to: ha-host1
