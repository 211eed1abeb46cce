Pacemaker fences nodes that fail:
  pacemaker.configured:
    - part: fencing

Former nodes are removed from Pacemaker and SBD:
  kvmha_maintenance.nodes_forgotten:
    - require:
      - pacemaker: Pacemaker fences nodes that fail
