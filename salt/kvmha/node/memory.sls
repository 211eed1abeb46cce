# Its states come from the table in _utils/kvmha/operations/deployment/stages.py.
{{ salt["kvmha.layout"](sls=sls).states | json(sort_keys=False) }}
