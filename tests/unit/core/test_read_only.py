"""The guard stops a read-only function that tries to change something."""

from __future__ import annotations

import tempfile

import pytest

from kvmha.core import files, read_only
from kvmha.core.errors import Refused
from kvmha.core.in_parallel import at_once
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.stack.notifications import outbox

STATUS = read_only.Call("status")


@pytest.fixture(autouse=True)
def own_scratch(tmp_path, monkeypatch):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "tmp"))


def test_only_scratch_files_change_even_in_a_thread(tmp_path):
    files.write(kept := tmp_path / "kept", "old")
    changes = {
        "write": lambda: files.write(kept, "new"),
        "way round": lambda: files.write(tmp_path / "tmp/../kept", "new"),
        "resize": lambda: files.resize(kept, 0),
        "rename": lambda: files.rename(kept, tmp_path / "tmp/away"),
        "remove": lambda: files.remove(kept),
        "folder": lambda: files.make_folder(tmp_path / "new"),
    }
    with read_only.during(STATUS):
        files.write(tmp_path / "tmp/draft", "")
        done, errors = at_once(changes, 60)
    assert not done and all("status must not change" in error for error in errors.values())
    assert kept.read_text() == "old"


def test_no_node_is_asked_to_act():
    nodes = Nodes.by_id(Master({"__role": "master"}, {}), ["ha-host1"])
    with read_only.during(STATUS), pytest.raises(Refused, match=r"must not call kvmha_job\.act"):
        nodes.replies(["ha-host1"], "kvmha_job.act", {})


def test_a_damaged_message_is_left_to_the_service(tmp_path):
    files.write(path := files.below(tmp_path, outbox.OUTBOX) / "1.json", "{")
    with read_only.during(STATUS):
        assert outbox.delays(tmp_path) == {}
    assert path.exists()
