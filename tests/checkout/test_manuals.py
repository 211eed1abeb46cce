"""What the manuals show can be said."""

from __future__ import annotations

import re

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Plan
from kvmha.operations.plans import cluster_plan, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.stack.corosync import desired, diff
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT

SBD = "/etc/sysconfig/sbd"
MANAGED = (
    ROOT / "docs/how-to/multi-linux-manager.md"
)  # its pillars go into the form's field for YAML


def test_yaml_for_a_form_leaves_its_virtual_machines_as_large_as_they_are(example):
    filled_in = example("three_node")
    sizes = {vm.name: vm.memory for vm in load(filled_in).vms}
    texts = re.findall(r"```yaml\n(.*?)```", MANAGED.read_text(encoding="utf-8"), re.DOTALL)
    assert len(texts) == 2
    for text in texts:
        spec = load(filled_in | {"yaml": text})
        assert {vm.name: vm.memory for vm in spec.vms} == sizes
        assert resources_desired.build(spec, "external/sbd")


def test_preview_of_a_longer_token_is_what_a_run_prints(example, changed):
    manual = (ROOT / "docs/how-to/changes.md").read_text(encoding="utf-8")
    before = load(example("three_node"))
    after = load(changed(example("three_node"), {"corosync.token": "10s"}))

    conf = desired.build(before, None)
    reloaded = diff.diff(conf, desired.build(after, conf), running=True)
    settings = "".join(f'{key}="{value}"\n' for key, value in sbd.settings(before).items())
    files = sbd.dropin(before), sbd.modules_file(before)
    observed = sbd.ObservedNode(settings, *files, has_module=True, has_watchdog=True, running=True)
    text = cib_merge.edit(cib.EMPTY, resources_desired.build(before, "external/sbd"))[0]
    fencing = cib_merge.edit(text, resources_desired.build(after, "external/sbd"))[1]

    names = [node.name for node in after.nodes]
    every = [Plan(reloaded), sbd.plan_node(after, observed, SBD)]
    parts = [Part(dict.fromkeys(names, plan)) for plan in every] + [Part({CLUSTER: Plan(fencing)})]
    whole = cluster_plan.joined(parts, Allowance())
    assert preview.text(preview.of_plan(whole, names, cluster=after)) in manual
