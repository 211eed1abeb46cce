# What a planned deployment does. Its states come from the table in _utils/kvmha/operations/steps/stages.py.
{{ salt["kvmha_master.layout"]().states | json(sort_keys=False) }}
