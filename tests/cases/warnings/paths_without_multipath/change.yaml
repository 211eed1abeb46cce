storage.iscsi.targets: [{iqn: "iqn.2026-11.com.example:san1", portals: [192.168.56.1, 192.168.57.1]}]
storage.multipath: {}
