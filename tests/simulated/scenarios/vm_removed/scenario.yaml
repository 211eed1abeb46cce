steps:
  - pillar: {"vms[0].state": absent}
  - run: deploy
  - run: "deploy allow='{resource_restart: [web1]}'"
