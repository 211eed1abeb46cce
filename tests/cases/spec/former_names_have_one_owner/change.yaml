vms[0].former_names: [ap1]
