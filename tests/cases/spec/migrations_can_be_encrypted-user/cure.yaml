vms[1].params: {migrate_options: --auto-converge --p2p --tunnelled}
