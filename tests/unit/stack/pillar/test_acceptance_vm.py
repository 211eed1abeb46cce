"""The VM of the acceptance test fits any pillar, and a node knows it only when the master asks."""

from __future__ import annotations

import pytest

from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load
from kvmha.stack.pillar.acceptance_vm import NAME, with_acceptance_vm
from kvmha.stack.pillar.document import OwnDocument, PillarDiffers, digest

WINDOWS = {"vm_defaults": {"os": "windows", "machine": "q35"}}


def extended(document):
    return with_acceptance_vm(document, load(document))


@pytest.mark.parametrize("name", ["ap_db", "gfs2", "lab", "o2cb", "placement", "two_node"])
@pytest.mark.parametrize("more", [{}, WINDOWS], ids=["plain", "windows"])
def test_it_changes_no_other_vm_and_needs_no_more_of_the_hosts(example, name, more):
    document = example(name) | more
    before, after = load(document), load(extended(document))
    assert (after.vms[0].name, after.vms[0].os, after.vms[1:]) == (NAME, "linux", before.vms)
    assert after.moves == before.moves == after.vms[0].migrate


def test_a_vm_of_that_name_is_not_replaced(example, changed):
    document = changed(example("lab"), {"vms[0].former_names": [NAME]})
    assert extended(document) == document


def test_a_node_has_it_only_with_its_digest(example, changed):
    document = example("lab")

    def seen(digest_of_master):
        return Minion(pillar={"kvmha": document}, digest=digest_of_master).document

    own = seen(digest(extended(document)))
    assert isinstance(own, OwnDocument)
    assert [vm["name"] for vm in own["vms"]] == [NAME, "web1"]
    assert seen(digest(document)) == seen("") == example("lab")
    with pytest.raises(PillarDiffers):
        seen(digest(extended(changed(document, {"vms[0].memory": "64MiB"}))))
