"""Every filesystem, made by its real mkfs on sparse files: what others have there stays."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

import pytest

from kvmha.core.errors import Refused, StalePlan
from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.storage.gfs2 import gfs2
from kvmha.stack.storage.local import local
from kvmha.stack.storage.ocfs2 import ocfs2
from tests.conftest import slow
from tests.support.real import disks


class Maker(NamedTuple):
    """How a filesystem is made, and what it costs to see that it is there: programs started."""

    plan: Callable[..., Plan]
    apply: Callable[..., Plan]
    looks: int


MAKERS = {
    "xfs": Maker(local.plan, local.apply, 1),
    "ext4": Maker(local.plan, local.apply, 1),
    "gfs2": Maker(gfs2.plan, gfs2.apply, 1),
    "ocfs2": Maker(ocfs2.plan_format, partial(ocfs2.apply_format, prepare=lambda _: None), 2),
}


@pytest.fixture(scope="session", autouse=True)
def _programs():
    disks.needs("mkfs.xfs", "mkfs.ext4", "mkfs.gfs2", "mkfs.ocfs2", "debugfs.ocfs2", "wipefs")


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk", 320 * disks.MIB)


@pytest.fixture(params=[kind if kind == "gfs2" else slow(kind) for kind in MAKERS])
def kind(request):
    return request.param


@pytest.fixture
def maker(kind):
    return MAKERS[kind]


@pytest.fixture
def spec_for(kind, example, changed):
    def make(disk, consent=()):
        changes = {
            "storage.filesystems[0].type": kind,
            "storage.filesystems[0].device": disk,
            "consent": {"overwrite": list(consent)},
        }
        return load(changed(example("lab"), changes))

    return make


def test_a_second_run_changes_nothing_and_costs_little(disk, spec_for, maker):
    maker.apply(Runner(), spec_for(disk), "vmstore")
    before, runner = disks.digest(disk), Runner()
    assert not maker.apply(runner, spec_for(disk), "vmstore")
    assert disks.digest(disk) == before
    assert runner.started == maker.looks


@pytest.mark.parametrize(("make", "message"), disks.FOREIGN.items(), ids=disks.name)
def test_what_others_put_on_a_disk_is_refused_until_consent(disk, spec_for, maker, make, message):
    make(disk)
    before = disks.digest(disk)
    with pytest.raises(Refused, match=r"consent: \{overwrite") as refused:
        maker.apply(Runner(), spec_for(disk), "vmstore")
    assert message in str(refused.value)
    assert f"{disk} contains" in str(refused.value)
    assert disks.digest(disk) == before
    spec = spec_for(disk, consent=disks.consent(refused.value))
    assert maker.plan(Runner(), spec, "vmstore").disruption is Disruption.DATA_LOSS
    maker.apply(Runner(), spec, "vmstore")
    assert not maker.plan(Runner(), spec_for(disk), "vmstore")


def test_a_plan_that_is_no_longer_true_is_not_done(disk, spec_for, maker):
    digest = maker.plan(Runner(), spec_for(disk), "vmstore").digest
    disks.swap(disk)
    before = disks.digest(disk)
    with pytest.raises(Refused) as refused:
        maker.apply(Runner(), spec_for(disk), "vmstore", digest)
    with pytest.raises(StalePlan):
        spec = spec_for(disk, consent=disks.consent(refused.value))
        maker.apply(Runner(), spec, "vmstore", digest)
    assert disks.digest(disk) == before


def test_a_mounted_disk_is_refused_whatever_the_consent(disk, spec_for, maker, tmp_path):
    disks.ext4(disk)
    with (
        disks.loop(disk) as device,
        disks.mounted(device, tmp_path / "mnt"),
        pytest.raises(Refused, match="mounted at"),
    ):
        maker.plan(Runner(), spec_for(device, consent=[device]), "vmstore")
