# A minion that does not answer, and one without the module.
changed: {}
facts:
  ha-host2: null
  ha-host3:
    error: '''kvmha_job.look'' is not available.'
