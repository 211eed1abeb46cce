"""The table of platforms claims only the passes in the table of pieces."""

from __future__ import annotations

import pytest

from scripts.tried_platforms import Trial, table

MAIN_JOB, CONTRACT = (
    "tests/cluster/test_main_job.py",
    "tests/contract/stack/corosync/test_corosync.py",
)


@pytest.mark.parametrize(
    ("platform", "test", "passed", "is_claimed"),
    [
        ("Debian 12", MAIN_JOB, [], True),
        ("Debian 13", MAIN_JOB, ["failures", "tutorial"], False),
        ("Debian 13", MAIN_JOB, ["deployment"], True),
        ("Debian 13", CONTRACT, ["deployment", "programs-sid"], False),
        ("Debian 13", CONTRACT, ["programs-trixie"], True),
        ("SLES 16", MAIN_JOB, ["sles-15", "conversions"], False),
        ("SLES 16", MAIN_JOB, ["sles-16"], True),
        ("SLES 16", CONTRACT, [], True),
    ],
)
def test_a_test_outside_of_check_counts_once_its_piece_passed(platform, test, passed, is_claimed):
    trial = Trial("corosync", (platform,), "it", platform.startswith("Debian"), test)
    _, row = table([platform], [trial], passed)
    assert (test in row) is is_claimed
