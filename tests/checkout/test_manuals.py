"""What the manuals show can be said."""

from __future__ import annotations

import re
import textwrap

import yaml

from kvmha.core.plan import Allowance, Plan
from kvmha.corosync import desired as corosync_conf
from kvmha.corosync import diff as corosync_diff
from kvmha.deployment import cluster_plan, preview
from kvmha.deployment.cluster_plan import CLUSTER, Part
from kvmha.fencing import desired_sbd as sbd
from kvmha.pacemaker import desired as build
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import merge as cib_merge
from kvmha.pillar import load
from tests.check_all import check_all
from tests.conftest import ROOT

SBD = "/etc/sysconfig/sbd"
MANAGED = (
    ROOT / "docs/how-to/multi-linux-manager.md"
)  # its pillars go into the form's field for YAML
INSTALL = ROOT / "docs/how-to/install.md"  # configures Salt, not a cluster
FIRST = ROOT / "docs/how-to/first-pillar.md"  # tests/unit/first_pillar compares its whole pillar
MANUALS = sorted({*(ROOT / "docs" / "how-to").glob("*.md")} - {MANAGED, INSTALL, FIRST})


@check_all("manual", {path.stem: path for path in MANUALS})
def test_pillars_in_a_manual_load_and_build(manual, example):
    examples = re.findall(r"```yaml\n(.*?)```", manual.read_text(encoding="utf-8"), re.DOTALL)
    blocks = map(textwrap.dedent, examples)
    pillars = [yaml.safe_load(block) for block in blocks if block.startswith("kvmha:")]
    assert pillars, "a manual without a pillar"
    for pillar in pillars:
        spec = load(example("three_node") | pillar["kvmha"])
        desired = build.build(spec, "external/sbd", secrets={"ipmi1": "x"})
        assert cib_merge.edit(cib.EMPTY, desired)[1]


def test_yaml_for_a_form_leaves_its_virtual_machines_as_large_as_they_are(example):
    filled_in = example("three_node")
    sizes = {vm.name: vm.memory for vm in load(filled_in).vms}
    texts = re.findall(r"```yaml\n(.*?)```", MANAGED.read_text(encoding="utf-8"), re.DOTALL)
    assert len(texts) == 2
    for text in texts:
        spec = load(filled_in | {"yaml": text})
        assert {vm.name: vm.memory for vm in spec.vms} == sizes
        assert build.build(spec, "external/sbd")


def test_preview_of_a_longer_token_is_what_a_run_prints(example, changed):
    manual = next(path for path in MANUALS if path.stem == "changes").read_text(encoding="utf-8")
    before = load(example("three_node"))
    after = load(changed(example("three_node"), {"corosync.token": "10s"}))

    conf = corosync_conf.build(before, None)
    reloaded = corosync_diff.diff(conf, corosync_conf.build(after, conf), running=True)
    settings = "".join(f'{key}="{value}"\n' for key, value in sbd.settings(before).items())
    files = sbd.dropin(before), sbd.modules_file(before)
    observed = sbd.ObservedNode(settings, *files, has_module=True, has_watchdog=True, running=True)
    text = cib_merge.edit(cib.EMPTY, build.build(before, "external/sbd"))[0]
    fencing = cib_merge.edit(text, build.build(after, "external/sbd"))[1]

    names = [node.name for node in after.nodes]
    every = [Plan(reloaded), sbd.plan_node(after, observed, SBD)]
    parts = [Part(dict.fromkeys(names, plan)) for plan in every] + [Part({CLUSTER: Plan(fencing)})]
    whole = cluster_plan.joined(parts, Allowance())
    assert preview.text(preview.of_plan(whole, names)) in manual
