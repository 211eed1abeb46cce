"""What stands beside the pillar, as the summary of a deployment tells it."""

from __future__ import annotations

from kvmha.operations.deployment import kept
from kvmha.operations.plans import report
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired

FOREIGN = """\
<group id="web">
  <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
  <primitive id="apache" class="systemd" type="apache2"/>
</group></resources>"""
HOME = '<rsc_location id="home" rsc="vm-db1" node="ha-host1" score="5"/></constraints>'
DELETE = (
    "(hint: add them to the pillar, or set unmanaged: remove"
    " to delete everything that is not in it)"
)


def beside(before, after):
    """Return what is kept of the pillar ``before``, and of others, when ``after`` is wanted."""
    text, _, _ = cib_merge.edit(cib.EMPTY, desired.build(load(before), "external/sbd"))
    text = text.replace("</resources>", FOREIGN).replace("</constraints>", HOME)
    return cib_merge.merge(text, desired.build(load(after), "external/sbd")).kept


def test_a_line_for_each_kind_names_them_and_what_to_do(example, changed):
    before = changed(example("ap_db"), {"cib.properties": {"batch-limit": 5}})
    addresses = beside(before, changed(example("ap_db"), {"vms[2]": None}))
    assert kept.lines([*addresses, "corosync.conf:totem.window_size"]) == [
        "VMs: ap1 (hint: to remove one: vms: [{name: ap1, state: absent}])",
        f"resources: web {DELETE}",
        f"constraints: home {DELETE}",
        f"Pacemaker settings: property/batch-limit {DELETE}",
        f"corosync.conf settings: totem.window_size {DELETE}",
    ]


def test_the_vm_of_an_interrupted_acceptance_test_is_left_to_that_test():
    (line,) = kept.lines(["cib:primitive/vm-kvmha-acceptance"])
    assert "repeat salt-run kvmha.acceptance_test" in line
    assert "state: absent" not in line  # the test refuses a pillar that has this name


def test_nothing_is_told_where_the_pillar_says_keep_or_remove(example, changed):
    for unmanaged in ("keep", "remove"):
        assert beside(example("ap_db"), changed(example("ap_db"), {"unmanaged": unmanaged})) == ()


def test_the_summary_has_it():
    state = {"result": True, "name": "x", "changes": {}, "comment": "", "kept": ["VMs: ap1"]}
    text = report.text(report.of_run({"kvmha_|-x": state}, seconds=1))
    assert "Not in the pillar, but kept in the cluster:\n  VMs: ap1\n" in text
