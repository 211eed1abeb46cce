# Three hosts with diskless SBD: fencing relies on the watchdog alone.
# The watchdog resets a node that loses quorum. The others wait for that, then recover its resources.
kvmha:
  cluster: {name: gamma}
  nodes:
    - {name: kvm-a, id: 1, links: [192.168.20.11]}
    - {name: kvm-b, id: 2, links: [192.168.20.12]}
    - {name: kvm-c, id: 3, links: [192.168.20.13]}
  fencing:
    sbd:
      devices: []                # an empty list selects diskless SBD
      watchdog_timeout: 15s
      watchdog_module: iTCO_wdt  # use a hardware watchdog: softdog depends on a working kernel
