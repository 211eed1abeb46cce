# The calls whose returned keys are recorded: `FUNCTION [CASE]: ARGUMENTS`.
# The list in releases/ names them, so remove or rename none between releases.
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
  kvmha_fault.status: {}
  kvmha_metrics.plan: {}
  kvmha_observe.node: {}
  kvmha_observe.plan: {}
  kvmha_observe.versions: {}
  libvirt_domain.export: {xml: HERE/../cases/adopt/running_goes_on_live/domain.xml}
  libvirt_domain.host_plan: {}
  libvirt_domain.status: {}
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
  kvmha_master.layout: {spec: SPEC}
  kvmha_master.layout invalid: {spec: {cluster: {}}}
  kvmha_master.observe: {}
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
