# Target minions by id: a minion can set its own grains, and '*' gives the passwords to all minions.
# If you have a top file already, add the two targets below its `base:`.
base:
  'ha-host1,ha-host2,ha-host3':   # the cluster's nodes, as in examples/three_node.sls
    - match: list
    - kvmha                       # your copy of that example, as kvmha.sls beside this file
    - kvmha_secrets               # passwords, under the key kvmha_secrets
  'salt_master':                  # the master's own id: salt-run config.get id
    - kvmha
