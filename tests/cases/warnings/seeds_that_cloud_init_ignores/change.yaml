vms[0].seed: {user_data: "# cloud-config\nusers: []\n", meta_data: web1, network_config: "secret:net"}
vms[1].seed: {user_data: "#cloud-config\nusers: [a\n", network_config: "version: 2\n"}
