# The calls whose returned keys are recorded: `FUNCTION [CASE]: ARGUMENTS`.
# Only add to them, because the lists of earlier releases name them. A release skips what it lacks.
# SPEC stands for the document in cluster.sls, HERE for this folder.
node:
  clvm.config_plan: {}
  corosync.export: {path: HERE/../cases/corosync/same/observed.conf}
  corosync.plan: {}
  corosync.status: {}
  fencing.status: {}
  gfs2.status: {}
  iscsi.plan: {}
  iscsi.status: {}
  kvmha.firewall_plan: {}
  kvmha.layout: {}
  kvmha.names_plan: {}
  kvmha.packages_plan: {}
  kvmha.services_plan: {}
  kvmha.time_plan: {}
  kvmha_adopt.look: {vm: web9, spec: SPEC}
  kvmha_adopt.reach: {paths: [], bridges: [], networks: []}
  kvmha_fault.status: {}
  kvmha_maintenance.activity: {}
  kvmha_metrics.plan: {}
  kvmha_observe.node: {}
  kvmha_observe.plan: {}
  kvmha_observe.readiness: {}
  kvmha_observe.versions: {}
  kvmha_view.look: {}
  kvmha_view.observe: {mark: monday}
  kvmha_view.preflight: {}
  kvmha_view.readiness: {}
  libvirt_domain.export: {xml: HERE/../cases/adopt/running_goes_on_live/domain.xml}
  libvirt_domain.host_plan: {}
  libvirt_domain.status: {}
  libvirt_migration.facts: {}
  libvirt_migration.plan: {}
  libvirt_network.plan: {network: lan}
  libvirt_pool.plan: {pool: images}
  multipath.plan: {}
  multipath.status: {}
  o2cb.plan: {}
  o2cb.status: {}
  ocfs2.status: {}
  pacemaker.capacity: {}
  pacemaker.export: {cib_file: HERE/../cases/cib/same/observed.xml}
  pacemaker.fencing_answers: {}
  pacemaker.plan: {part: fencing}
  pacemaker.status: {}
  sbd.status: {}
master:
  kvmha_drill.run: {name: isolate, test: true}
  kvmha_drill.scenarios_of: {}
  kvmha_master.authkey_plan: {spec: SPEC}
  kvmha_master.failover_plan: {spec: SPEC}
  kvmha_master.gate: {spec: SPEC, name: quorate}
  kvmha_master.gate_facts: {spec: SPEC, name: quorate}
  kvmha_master.layout: {spec: SPEC}
  kvmha_master.layout invalid: {spec: {cluster: {}}}
  kvmha_master.observe: {}
  kvmha_master.places_text: {spec: SPEC}
  kvmha_master.preflight: {spec: SPEC}
  kvmha_master.problems: {spec: {cluster: {}}}
  kvmha_master.validate: {spec: SPEC}
  kvmha_migration.keys_plan: {spec: SPEC}
  kvmha_migration.matrix: {spec: SPEC}
  kvmha_status.look: {}
  kvmha_status.status: {}
  kvmha_watch.follow: {count: 1}
runner:
  kvmha.deploy: {}
  kvmha.deploy test: {test: true}
  kvmha.drill test: {name: isolate, test: true}
  kvmha.drill unknown: {name: nothing}
  kvmha.drills: {}
  kvmha.explain unknown: {vm: nothing}
  kvmha.migration_matrix: {}
  kvmha.plan: {}
  kvmha.report now: {now: true}
  kvmha.report without_drill: {}
  kvmha.status: {}
  kvmha.validate_pillar: [HERE/cluster.sls]
  kvmha.validate_pillar invalid: [HERE/calls.yaml]
  kvmha.vms: {}
