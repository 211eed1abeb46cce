"""The counts by which the lab's tests see that a guest has lost nothing and ran only once."""

from __future__ import annotations

import pytest

from tests.cluster.story import counts_in


def log(*counts):
    return "".join(f"{count:010} gkknmcmb\n" for count in counts)


def test_a_count_that_ocfs2_misplaced_in_a_migration_is_left_out():
    assert counts_in(log(2169, 2170, 2181, 2172, 2173)) == [2169, 2170, 2172, 2173]


@pytest.mark.parametrize("counts", [(7, 8, 9, 5, 6), (7, 8, 8, 9), (7, 20, 8, 21, 9), (7, 3, 9)])
def test_a_count_that_falls_or_stands_twice_stays(counts):
    assert counts_in(log(*counts)) == list(counts)
