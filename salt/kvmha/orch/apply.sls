# What a planned deployment does. Its states come from the table in _utils/kvmha/stack/stages/stages.py.
{{ salt["kvmha_master.layout"]().states | json(sort_keys=False) }}
