# Its states come from the table in _utils/kvmha/operations/steps/stages.py.
{{ salt["kvmha.layout"](sls=sls).states | json(sort_keys=False) }}
