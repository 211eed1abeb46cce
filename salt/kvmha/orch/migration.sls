# The matrix of virtual machines and nodes, by itself: salt-run kvmha.migration_matrix.

The pillar describes a cluster:
  kvmha.spec_valid: []

Virtual machines can migrate to every node:
  kvmha.migration_possible:
    - require:
      - kvmha: The pillar describes a cluster
