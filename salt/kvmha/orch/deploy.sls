# From bare nodes to a validated cluster. First the whole is planned; the rest runs only where
# there is something to do, and nothing is refused.
{%- set layout = salt["kvmha_master.layout"]() %}
{%- set changes = layout.valid and not opts.get("test") %}
{%- if changes %}
include:
  - kvmha.orch.apply
{%- endif %}

The pillar describes a cluster:
  kvmha.spec_valid: []

{%- if layout.valid %}

"Stage: plan":
  kvmha.stage:
    - name: plan
    - text: collecting the changes from all nodes
    - require:
      - kvmha: The pillar describes a cluster

Everything is planned and permitted:
  kvmha.planned:
    - require:
      - kvmha: "Stage: plan"
{%- if changes %}
    - onchanges_in:
      - sls: kvmha.orch.apply

The outcome is recorded:
  kvmha.recorded:
    - order: last
{%- endif %}
{%- endif %}
