# Two hosts without SBD: one switched PDU fences both, with a delay.
# The SNMP community goes under a separate pillar key: `kvmha_secrets: {pdu: secret}`.
# If the PDU loses power, its hosts fail and cannot be fenced. Use two PDUs or a UPS.
kvmha:
  cluster: {name: zeta}
  nodes:
    - {name: kvm-a, id: 1, links: [192.168.50.11]}
    - {name: kvm-b, id: 2, links: [192.168.50.12]}
  fencing:
    devices:
      - name: pdu
        agent: fence_apc_snmp
        params: {ip: 10.50.0.9}
        secrets: {community: pdu}
        ports: {kvm-a: 7, kvm-b: 8}
        delay: 5s                # fixed delay; two nodes also get a random one (default: up to 30s)
        delay_max: 20s
    priority_delay: 60s
