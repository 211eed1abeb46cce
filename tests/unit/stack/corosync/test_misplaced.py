"""A known key in the wrong section gets a note that names the right one."""

from __future__ import annotations

import logging

from kvmha.core.runner import Runner
from kvmha.stack.corosync import corosync, format_conf, misplaced
from kvmha.stack.corosync.keys import every_option
from kvmha.stack.pillar.loader import load_part
from tests.conftest import ROOT
from tests.support.check_all import check_all

KNOWN = [path for path, meta in every_option() if meta.kind != "scalars"]


def conf(path: str) -> str:
    *sections, key = path.split(".")
    return "".join(f"{name} {{\n" for name in sections) + f"{key}: 1\n" + "}\n" * len(sections)


def notes(text: str) -> list[str]:
    return list(misplaced.notes(format_conf.parse(text)))


@check_all("path", KNOWN)
def test_every_known_key_is_noted_in_a_wrong_section_only(path):
    section, _, key = path.rpartition(".")
    wrong = "quorum" if section == "system" else "system"
    (note,) = notes(conf(f"{wrong}.{key}"))
    assert section in note.removesuffix(")").partition("to the section ")[2].split(" or ")
    assert not notes(conf(path))


def test_a_whole_section_in_the_wrong_place_is_noted():
    assert "section totem.interface)" in notes(conf("interface.knet_transport"))[0]


@check_all("path", ["amf.mode", "quorum.device.disk.timeout", "totem.new_key"])
def test_unknown_sections_and_keys_get_no_note(path):
    assert not notes(conf(path))


@check_all("file", sorted((ROOT / "tests/cases/corosync_export").glob("pcs*/corosync.conf")))
def test_files_of_pcs_get_no_note(file):
    assert not notes(file.read_text())


def test_export_and_plan_show_the_note(tmp_path, caplog, monkeypatch):
    monkeypatch.setattr(logging.getLogger(), "handlers", [caplog.handler])  # not Salt's too
    path = tmp_path / "corosync.conf"
    path.write_text(conf("totem.knet_ping_interval"))
    plan = corosync.plan_conf(Runner(), load_part(corosync.export_conf(path)), path, live=False)
    note = (
        "corosync.conf: totem.knet_ping_interval has no effect in that section (hint: move it to "
        "the section totem.interface)"
    )
    assert (plan.changes, plan.notes, caplog.messages) == ((), (note,), [note])
