"""What the status and the list say about snapshots."""

from __future__ import annotations

from kvmha.core import serialize
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems import vms as problems_vms
from kvmha.operations.vm.snapshot.on_master import text
from kvmha.stack.vms.actions.snapshots import listing
from kvmha.stack.vms.files.format_catalogue import DELETE, Begun, Catalogue, Saved, Usage
from tests.support.observed import observed

DAY, MIB = 86_400, 1024**2
SAVED = (Saved("one", 1, 0.0, "kernel", is_quiesced=True), Saved("two", 2, DAY))


def notes(days: float, size: int, begun: Begun | None = None) -> dict[str, str]:
    usage = Usage(Catalogue(SAVED, begun), {"one": size, "two": size}, 100 * MIB)
    sent = serialize.to_dict(observed("a", vm_snapshots={"web1": usage}))
    node = serialize.from_dict(ObservedNode, sent)
    return {it.code: it.hint for it in problems_vms.snapshots(Snapshot(days * DAY, (node, node)))}


def test_old_large_and_unfinished_snapshots_get_a_note_with_the_command():
    command = "salt-run kvmha.delete_snapshot web1 {} confirm=web1"
    assert not notes(2.9, 12 * MIB)
    assert notes(3.1, 12 * MIB) == {"SNAPSHOT_OLD": command.format("one")}
    assert notes(2.9, 13 * MIB) == {"SNAPSHOT_LARGE": command.format("one")}
    assert command.format("two") in notes(2, 0, Begun(DELETE, "two", 2))["SNAPSHOT_UNFINISHED"]


def test_a_job_that_two_nodes_see_gets_one_note():
    nodes = tuple(observed(name, jobs={"web1": "a restore on a"}) for name in "ab")
    (note,) = problems_vms.busy(Snapshot(0, nodes))
    assert str(note) == "web1 is busy with a restore on a [VM_BUSY]"


def test_the_list_has_a_line_for_each_snapshot():
    usage = Usage(Catalogue(SAVED, Begun(DELETE, "two", 2)), {"one": MIB, "two": 2 * MIB})
    lines = text({"time": 2 * DAY, "snapshots": {"web1": listing.rows(usage)}}).splitlines()
    assert [" ".join(line.split()) for line in lines[1:]] == [
        "web1 one ready 2 d ago 1MiB yes kernel",
        "web1 two deleting 1 d ago 2MiB no -",
    ]
