# The whole network is gone: nobody has quorum.
all: {votes: 1, quorate: false, domains: {}, heartbeats: {},
      resources: {vm-db1: [], vm-ap1: [], vm-ap2: [], vip-ap: []}}
ha-host1: {members: [ha-host1], dc: ha-host1, online: [ha-host1], links: []}
ha-host2: {members: [ha-host2], dc: ha-host2, online: [ha-host2], links: [],
           addresses: [192.168.56.102]}
ha-host3: {members: [ha-host3], dc: ha-host3, online: [ha-host3], links: []}
