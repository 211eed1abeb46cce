"""What operators did on purpose: found, told with its age, left where it is."""

from __future__ import annotations

import time
from datetime import datetime, timezone
from pathlib import Path

import pytest
import yaml
from lxml import etree

from kvmha.stack.pacemaker import archive as pacemaker_archive
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import marks as cib_marks
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load_part
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/cib_marks").iterdir())
NOBODY = {"resources": [{"id": "elsewhere", "agent": "ocf:heartbeat:Dummy"}]}


@pytest.fixture(params=CASES, ids=lambda case: case.name)
def folder(request):
    return request.param


@pytest.fixture(autouse=True)
def utc(monkeypatch):
    """Read the local times in the archive as UTC."""
    monkeypatch.setenv("TZ", "UTC")
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


def read(folder, unmanaged="report"):
    case = yaml.safe_load((folder / "case.yaml").read_text())
    part = load_part({"cib": case.get("cib", {}), "unmanaged": unmanaged})
    desired = resources_desired.of_words(part.cib, unmanaged=unmanaged)
    now = datetime.fromisoformat(case["now"]).replace(tzinfo=timezone.utc).timestamp()
    return (folder / "observed.xml").read_text(), desired, now, case["live"]


def notes(folder):
    text, desired, now, live = read(folder)
    new, _, _ = cib_merge.edit(text, desired)
    archive = folder / "archive"
    return pacemaker_archive.notes(text, new, desired.tree, live=live, folder=archive, now=now)


def test_notes_are_the_recorded_ones(folder):
    assert notes(folder) == yaml.safe_load((folder / "told.yaml").read_text())


def test_only_what_the_pillar_says_is_undone_even_where_all_else_goes(folder):
    text, _, now, _ = read(folder)
    case = yaml.safe_load((folder / "case.yaml").read_text())
    resources = {"resources": _resources(text)} if "cib" not in case else case["cib"]
    part = load_part({"cib": resources, "unmanaged": "remove"})
    desired = resources_desired.of_words(part.cib, unmanaged="remove")
    new, _, _ = cib_merge.edit(text, desired)
    notes_told = pacemaker_archive.notes(text, new, desired.tree, live=False, now=now)
    undone = [line for line in notes_told if not line.endswith("left as it is")]
    assert undone == [line for line in notes(folder) if line.endswith("this plan undoes it")]


def _resources(text):
    """Return the pillar's words for the resources that stand, without any value of them."""
    elements = cib.parse(text).iterfind("configuration/resources/*")
    return [_resource(element) for element in elements]


def _resource(element):
    if element.tag == "primitive":
        agent = filter(None, (element.get(name) for name in ("class", "provider", "type")))
        return {"id": element.get("id"), "agent": ":".join(agent)}
    members = [_resource(member) for member in element.iterfind("primitive")]
    return {"id": element.get("id"), "kind": element.tag, "members": members}


def test_data_says_what_the_notes_say():
    folder = next(case for case in CASES if case.name == "set_by_crm_resource")
    text, _, now, _ = read(folder)
    (mark,) = pacemaker_archive.marks_as_data(
        text, None, live=True, folder=folder / "archive", now=now
    )
    assert mark == {
        "address": "cib:primitive/vm-web1/meta/target-role",
        "about": "vm-web1",
        "code": "STOPPED",
        "text": "vm-web1 was stopped on purpose 3 h 12 min ago "
        "(target-role=Stopped, set on ha-host2 by crm_resource)",
        "since": "2026-11-27T08:48:00+00:00",
        "how": "set",
        "seconds": 11_520,
        "origin": "ha-host2",
        "client": "crm_resource",
    }


def test_without_a_mark_no_file_is_opened(monkeypatch):
    monkeypatch.setattr(pacemaker_archive, "_versions", None)
    assert pacemaker_archive.notes(cib.EMPTY, cib.EMPTY, None, live=True) == []


def test_no_more_files_are_read_than_needed(tmp_path, monkeypatch):
    folder = next(case for case in CASES if case.name == "set_by_crm_resource")
    read_files = []
    original = Path.read_bytes
    monkeypatch.setattr(Path, "read_bytes", lambda p: (read_files.append(p.name), original(p))[1])
    notes(folder)
    assert read_files == ["cib.xml", "cib-0.raw", "cib-99.raw"]


def test_a_time_that_nobody_understands_is_no_age():
    text = cib.EMPTY.replace("<crm_config/>", MAINTENANCE)
    text = text.replace("<cib ", '<cib cib-last-written="?" ')
    (mark,) = cib_marks.marks(cib.parse(text))
    ages = pacemaker_archive.ages(cib.parse(text), text, [mark], Path("/nowhere"))
    assert cib_marks.text(mark, ages[mark], 0) == (
        "the cluster was put into maintenance (maintenance-mode=true, age unknown)"
    )


def test_a_second_move_has_its_own_age(tmp_path):
    move = '<constraints><rsc_location id="cli-prefer-a" rsc="a" node="{}"/></constraints>'
    for name, epoch, node in (("cib-0.raw", 7, "ha-host2"), ("cib.xml", 8, "ha-host3")):
        root = cib.parse(cib.EMPTY.replace("<constraints/>", move.format(node)))
        root.attrib.update(
            {"epoch": f"{epoch}", "cib-last-written": f"Thu Jan  1 0{epoch}:00:00 1970"}
        )
        text = etree.tostring(root, encoding="unicode")
        (tmp_path / name).write_text(text)
    (tmp_path / "cib.last").write_text("1")
    (mark,) = cib_marks.marks(root)
    since = pacemaker_archive.ages(root, text, [mark], tmp_path)[mark]
    assert (since.how, since.time) == ("set", 8 * 3600)


MAINTENANCE = (
    '<crm_config><cluster_property_set id="o"><nvpair id="m" name="maintenance-mode" '
    'value="true"/></cluster_property_set></crm_config>'
)
