vms[1].params: {migrate_options: --parallel}
