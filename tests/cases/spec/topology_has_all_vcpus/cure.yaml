vms[0].domain.cpu.topology: {sockets: 1, cores: 2, threads: 1}
