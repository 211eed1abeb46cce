"""Three hosts record their memory at once, though each change may cause an election."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.model.placement import Placement
from kvmha.stack.resources import room
from tests.support.real.cluster_of_three import HOSTS
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401


@pytest.mark.slow
@pytest.mark.timeout(900)
def test_no_record_is_lost_and_no_vm_is_disturbed(site, spec):
    counting, log = replace(spec, placement=Placement(strategy="utilization")), site.db1.log()

    def converge(host):
        arguments = site.three.on(host), counting, host, 64 << 30
        assert room.apply(*arguments, room.plan(*arguments).digest)
        assert not room.plan(*arguments)

    for run in [site.background(converge, host) for host in HOSTS]:
        run.result()
    site.three.settle()
    assert site.cib().xpath("//node/utilization/nvpair/@value") == ["61440"] * 3
    assert site.db1.log() == log
