"""`salt-run kvmha.report` through Salt's own loader, on records as the master keeps them."""

from __future__ import annotations

import json
import os

import pytest
import salt.loader

from kvmha.core.serialize import to_dict
from tests.salt.conftest import MASTER
from tests.support.drill_records import RECORDS


@pytest.fixture
def report(make_opts):
    loaded = salt.loader.runner(make_opts(MASTER, {}), context={})
    return loaded["kvmha.report"]


@pytest.fixture
def kept(tmp_path):
    """Keep two records, the later one as the newer file; return them."""
    folder = tmp_path / "cache" / "kvmha" / "drills"
    folder.mkdir(parents=True)
    records = [RECORDS["vm_on_two_nodes"](), RECORDS["partition3_with_fencing"]()]
    for age, record in zip((50, 5), records, strict=True):
        path = folder / f"{record.id}.json"
        path.write_text(json.dumps(to_dict(record)))
        os.utime(path, (1_000_000 - age,) * 2)
    return records


def test_the_newest_drill_is_told_and_written(report, kept, tmp_path):
    page, xml = tmp_path / "new" / "drill.html", tmp_path / "drill.xml"
    result = report(path=str(page), junit=str(xml))
    assert result == {
        "retcode": 0,
        "drill": kept[1].id,
        "verdict": "passed",
        "healed": True,
        "written": [str(page), str(xml)],
    }
    assert page.read_text().startswith("<!DOCTYPE html>") and "Passed: 5 steps" in page.read_text()
    assert '<testsuite name="kvmha.alpha.partition3"' in xml.read_text()


def test_a_drill_that_is_named_is_told(report, kept):
    result = report(drill=kept[0].id)
    assert result["verdict"] == "broken" and result["written"] == [] and result["retcode"] == 0


@pytest.mark.parametrize("drill", ["partition3", "../drills/x", "x"])
def test_a_drill_that_nobody_kept_is_told_with_those_there_are(report, kept, drill):
    result = report(drill=drill)
    assert result["retcode"] == 1 and kept[1].id in result["problems"][0]


def test_no_record_and_a_torn_one_are_told(report, kept, tmp_path):
    folder = tmp_path / "cache" / "kvmha" / "drills"
    (folder / "torn.json").write_text('{"id": "to')
    assert "torn.json is damaged" in report()["problems"][0]
    for path in folder.iterdir():
        path.unlink()
    assert "no drill is recorded" in report()["problems"][0]


def test_what_cannot_be_written_is_told(report, kept, tmp_path):
    (tmp_path / "file").write_text("")
    result = report(path=str(tmp_path / "file" / "x.html"))
    assert result["retcode"] == 1 and "file" in result["problems"][0]


def test_a_cluster_that_cannot_be_asked_is_told(report, tmp_path):
    result = report(now=True, path=str(tmp_path / "now.html"))
    assert result["retcode"] == 1 and result["problems"][0]
    assert not (tmp_path / "now.html").exists()
