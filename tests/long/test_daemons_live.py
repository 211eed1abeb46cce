"""Each cell of ``tests.cluster.daemon_matrix``, on the host of a healthy guest."""

from __future__ import annotations

import pytest

from tests.cluster.daemon_matrix import CELLS, MOVED, SICK, survive
from tests.cluster.outages import night_of
from tests.long.upgrading import lives

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def night(story):
    with night_of(story) as made:
        yield made


@pytest.mark.parametrize(
    "cell",
    [pytest.param(it, marks=pytest.mark.disrupts(hosts=it.disrupts.hosts)) for it in CELLS],
    ids=str,
)
def test_cell(story, night, cell):
    night.earlier = len(night.servers.got("webhook"))
    host, before = night.host, lives(story)
    if cell.outcome is SICK:
        night.forget_problems(host)
    survive(story, [(cell, host)])
    story.guest("web1").wait()
    night.print_messages()
    if cell.outcome is SICK:
        assert cell.daemon[:-1] in night.messages("host_sick")[0]
    if cell.outcome is MOVED:
        assert night.host.name != host.name
    elif not cell.disrupts.hosts:
        assert lives(story) == before
