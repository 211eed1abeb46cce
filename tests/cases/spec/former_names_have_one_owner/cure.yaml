vms[0].former_names: [sql1]
