vms[0].pinned_to: ha-host1
validate.vm: db1
