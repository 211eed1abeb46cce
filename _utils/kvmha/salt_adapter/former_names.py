"""The names by which the master calls a node that still has the modules of an earlier release."""

FORMER = {
    "filesystem.write_test_files": "kvmha_view.observe",  # it wrote them when given a ``mark``
    "kvmha_adopt.list_reachable": "kvmha_adopt.reach",
    "kvmha_adopt.manage_resource": "kvmha_adopt.manage",
    "kvmha_adopt.observe": "kvmha_adopt.look",
    "kvmha_adopt.other_changes": "kvmha_adopt.pending",
    "kvmha_adopt.undefine": "kvmha_adopt.release",
    "kvmha_adopt.write_xml": "kvmha_adopt.place",
    "kvmha_drill_cluster.arm": "kvmha_orders.arm",
    "kvmha_drill_cluster.cleanup": "kvmha_orders.forget",
    "kvmha_drill_cluster.clear": "kvmha_orders.unmove",
    "kvmha_drill_cluster.disable_fencing": "kvmha_orders.fencing_off",
    "kvmha_drill_cluster.disarm": "kvmha_orders.disarm",
    "kvmha_drill_cluster.enable_fencing": "kvmha_orders.resume",
    "kvmha_drill_cluster.move": "kvmha_orders.move",
    "kvmha_drill_cluster.prove_failover": "kvmha_view.drill",
    "kvmha_drill_cluster.stop_all": "kvmha_orders.stop_all",
    "kvmha_drill_cluster.write_failover_result": "kvmha_view.proof_write",
    "kvmha_observe.explain": "kvmha_view.explain",
    "kvmha_observe.node": "kvmha_view.look",
    "kvmha_observe.plan": "kvmha_view.preflight",
    "kvmha_observe.readiness": "kvmha_view.readiness",
    "kvmha_observe.versions": "kvmha_view.versions",
}
