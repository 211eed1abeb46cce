Pacemaker fences nodes that fail:
  pacemaker.configured:
    - part: fencing

Pacemaker and SBD know no former nodes:
  kvmha_maintenance.nodes_forgotten:
    - require:
      - pacemaker: Pacemaker fences nodes that fail
