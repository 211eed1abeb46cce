running: true
dc: ha-host1
quorate: true
nodes:
  ha-host1:
    id: '1'
    online: true
    standby: false
    maintenance: false
    unclean: false
    pending: false
resources:
- id: fencing-null
  clone: null
  group: null
  agent: stonith:null
  role: Started
  nodes:
  - ha-host1
  active: true
  failed: false
  managed: true
  blocked: false
  orphaned: false
transitions: {}
failures: []
failed_migrations: []
given_up: {}
fencing_history: []
stopped: []
disabled: []
leaving: []
last_actions:
  fencing-null:
    ha-host1: start
oldest_action: Mon Dec 21 05:14:31 2026
options:
  stonith_enabled: true
  symmetric_cluster: true
  no_quorum_policy: stop
  maintenance_mode: false
  stop_all_resources: false
  stonith_timeout_ms: '60000'
  priority_fencing_delay_ms: '0'
