vms[0].vcpus: 2
vms[0].domain.cpu.topology: {sockets: 1, cores: 4, threads: 1}
