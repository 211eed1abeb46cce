"""What Pacemaker would do about a change, as plans tell it. Cases: tests/cases/previews

``cib.xml`` was written by crm_simulate 2.1.5, but for what the name of a case says.
"""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests" / "cases" / "previews").iterdir())


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_preview_of_case(case):
    part = load_part({"cib": yaml.safe_load((case / "change.yaml").read_text())})
    desired = resources_desired.of_words(part.cib, unmanaged="keep")
    plan = resources.plan(Runner(), desired, str(case / "cib.xml"))
    # Pacemaker 3.0.0 and 3.0.3 have other words for a CIB of a later release: plan_3*.txt.
    assert plan.text() + "\n" in [path.read_text() for path in sorted(case.glob("plan*.txt"))]


def test_a_new_gfs2_that_takes_the_leases_restarts_nothing(example, changed, tmp_path):
    runner, file = Runner(), tmp_path / "cib.xml"
    old = changed(example("lab"), {"libvirt": {"locking": "virtlockd"}})
    gfs2 = {"name": "new", "type": "gfs2", "device": "/dev/disk/by-id/scsi-b", "mount": "/srv/new"}
    new = load(changed(old, {"storage.filesystems[1]": gfs2, "libvirt.lockspace": "new"}))
    nodes = "".join(f'<node id="{node.id}" uname="{node.name}"/>' for node in new.nodes)
    empty = document.EMPTY.replace("<nodes/>", f"<nodes>{nodes}</nodes>")
    file.write_text(merge.edit(empty, resources_desired.build(load(old), "fence_sbd"))[0])
    settle = ["crm_simulate", "-S", "--quorum=true", "-x", str(file), "-O", str(file)]
    runner.run([*settle, *(f"--node-up={node.name}" for node in new.nodes)])

    preview = resources.plan(runner, resources_desired.build(new, "fence_sbd"), str(file))
    assert "fs-new starts" in preview.text() and "order-lockspace-vm-web1" in preview.text()
    assert preview.disruption <= Disruption.RELOAD and not preview.impact
    for part in ("filesystems", "vms"):
        wanted = resources_desired.build(new, "fence_sbd", part)
        assert not resources.apply(runner, wanted, cib_file=str(file), allow="reload")[0].impact
        runner.run(settle)
