vms[0].seed: {user_data: "#!/bin/sh\necho [\n"}
vms[1].seed: {user_data: "## template: jinja\n#cloud-config\n{% if a %}\n", meta_data: "salt://meta"}
