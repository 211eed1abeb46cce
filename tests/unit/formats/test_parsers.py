"""Every parser gives a result or a KvmhaError: for its samples, and for the same damaged ones.

``python -m tests.fuzz parsers`` tries more. Its findings are samples, so they are replayed here.
"""

from __future__ import annotations

from itertools import islice

import pytest

from tests.fuzz.campaign import Campaign, attempt, inputs
from tests.fuzz.target import CASES, Target
from tests.fuzz.targets import TARGETS

COUNTS = {"pillar": 8}  # of damaged inputs, where 50 take too long


@pytest.mark.parametrize("name", TARGETS)
@pytest.mark.filterwarnings("ignore:Possible:FutureWarning")  # of re, for a damaged filter of LVM
def test_no_input_shows_a_bug(name, caplog):
    caplog.set_level("ERROR", "kvmha")
    target = TARGETS[name]
    assert any(attempt(target, data) == ("accepted", "") for data in target.samples())
    kept = (path.read_bytes() for path in sorted(CASES.glob(f"parsers/{name}/*")))
    for data in (*kept, *islice(inputs(target, seed=0), COUNTS.get(name, 50))):
        assert not attempt(target, data)[1], data


def test_each_folder_of_samples_has_its_parser():
    assert {folder.name for folder in CASES.glob("parsers/*")} <= TARGETS.keys()


def test_a_seed_decides_the_inputs():
    first, same, other = (list(islice(inputs(TARGETS["vmx"], seed), 9)) for seed in (1, 1, 2))
    assert first == same != other


def test_each_bug_is_saved_once_and_shrunk(tmp_path):
    def read(data):
        assert b"{{" not in data
        return 1 / (b"0" not in data)

    campaign = Campaign(tmp_path)
    for data in (b"a = 1\nb = {{ c }}\n", b"fine", b"{{ again", b"a = 100\n"):
        campaign.feed(Target("sloppy", read), data)
    assert sorted(path.read_bytes() for path in tmp_path.glob("sloppy/*")) == [b"0", b"{{"]
    assert "4 inputs, 2 distinct findings" in campaign.text()
