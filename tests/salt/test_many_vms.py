"""A node's plan of many VMs: linear work, no stale answer, and a size that Salt passes on."""

from __future__ import annotations

import gc
import os
import secrets
import sys
from collections import Counter

import pytest
import salt.loader
import salt.payload
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
)
from salt.utils.dicttrim import trim_dict

from benchmarks.vms_inside import deploy, document
from kvmha.core import files
from kvmha.core.memo import seldom_collected
from kvmha.jobs.salt_adapter.signed_client import SignedClient
from kvmha.stack.host import format_fstab
from kvmha.stack.vms.domain import merge
from tests.salt.conftest import ROOT


@pytest.fixture
def deployed(modules, tmp_path, monkeypatch):
    """Return a function that writes the files of some VMs, and returns ``kvmha_observe.plan``."""

    def make(count: int):
        mount, cib = tmp_path / f"store{count}", tmp_path / f"cib{count}.xml"
        data = document(count, str(mount))
        deploy(data, cib)
        monkeypatch.setenv("CIB_file", str(cib))
        table = {str(mount): {"device": "none", "type": "ocfs2"}}
        monkeypatch.setattr(format_fstab, "mounts", lambda _text: table)
        return modules("ha-host1", {"kvmha": data})["kvmha_observe.plan"]

    return make


def calls_of(plan) -> int:
    """Return how many functions of kvmha are called, or resumed, in this thread."""
    count, own = 0, str(ROOT / "_")

    def note(frame, event, _argument):
        nonlocal count
        path = frame.f_code.co_filename
        varies = path.endswith("/processes.py")  # with the machine's other processes
        count += event == "call" and path.startswith(own) and not varies

    plan()  # imports, and what is read only once in a process
    sys.setprofile(note)
    try:
        plan()
    finally:
        sys.setprofile(None)
    return count


def test_each_further_vm_costs_the_same(deployed):
    few, more, most = (calls_of(deployed(count)) for count in (1, 7, 13))
    assert more - few > 4000
    assert most - more < 1.03 * (more - few)  # ten calls for each pair of VMs would be more


def test_an_unchanged_xml_is_read_once_and_not_merged(deployed, monkeypatch):
    plan, read, reads = deployed(3), files.read, Counter()
    monkeypatch.setattr(files, "read", lambda *args: reads.update([str(args[0])]) or read(*args))
    monkeypatch.delattr(merge, "_Overlay")
    assert "_Overlay" not in str(plan())
    assert [n for path, n in reads.items() if path.endswith("/guest0001.xml")] == [1]


def test_the_next_plan_sees_an_edited_xml(deployed, tmp_path):
    plan, path = deployed(1), tmp_path / "store1/guest0000/guest0000.xml"
    assert "domain:guest0000:vcpu" not in str(plan())
    path.write_text(path.read_text().replace("<vcpu>1", "<vcpu>2"))
    assert "domain:guest0000:vcpu" in str(plan())


def test_overlapping_looks_leave_the_garbage_collector_as_it_was():
    before, looks = gc.get_threshold(), [seldom_collected(), seldom_collected()]
    for look in looks:
        look.__enter__()
    assert gc.get_threshold() > before
    for look in looks:
        look.__exit__(None, None, None)
    assert gc.get_threshold() == before


def test_the_next_plan_sees_that_two_vms_now_have_one_disk(deployed, tmp_path):
    def refusals() -> list[str]:
        return [step["error"] for step in plan()["plans"] if "guest" in step.get("error", "")]

    plan = deployed(3)
    assert not refusals()
    first, last = (tmp_path / f"store3/guest000{number}/data.raw" for number in (0, 2))
    last.unlink()
    os.link(first, last)
    of_first, of_last = refusals()
    assert f"{first}, which is a disk of guest0002, under the name {last}" in of_first
    assert f"{last}, which is a disk of guest0000, under the name {first}" in of_last


@pytest.fixture
def send(make_opts, tmp_path):
    """Return a function that takes an answer through the executor, an event and the client."""
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    private = key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    public = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    files.write(tmp_path / "minion.pem", private)
    files.write(tmp_path / "minions/ha-host1", public)
    opts = {**make_opts("ha-host1", {}), "pki_dir": str(tmp_path)}
    shared = ("pki_dir", "cachedir", "sock_dir", "module_dirs")
    files.write(tmp_path / "master", str({key: opts[key] for key in shared}))
    execute = salt.loader.executors(opts, {}, context={})["kvmha_signed.execute"]

    def through(answer, change=lambda signed: signed):
        signed = execute(opts, {"jid": "1", "fun": "f"}, lambda: answer, [], {})
        packed = salt.payload.dumps({"return": change(signed)}, use_bin_type=True)
        trimmed = trim_dict(packed, 1 << 20, is_msgpacked=True, use_bin_type=True)  # as events are
        event = client.answer(
            {"tag": "salt/job/1/ret/ha-host1", "data": salt.payload.loads(trimmed)}
        )
        return event and (event["data"]["return"], event["data"]["retcode"])

    with SignedClient(str(tmp_path / "master"), ["ha-host1"]) as client:
        yield through


def test_the_plans_of_3000_new_vms_arrive(send, modules, tmp_path):
    pillar = {"kvmha": document(1, str(tmp_path / "store"))}
    one = repr(modules("ha-host1", pillar)["libvirt_domain.plan"](vm="guest0000"))
    answer = [one.replace("guest0000", secrets.token_hex(20)) for _ in range(3000)]
    assert len(repr(answer)) > 2 << 20
    assert send(answer) == (answer, 0)


def test_an_answer_that_salt_trims_names_the_setting(send):
    text, retcode = send(secrets.token_hex(1 << 20))
    assert retcode == 1
    assert "larger than max_event_size (1048576 bytes) (hint: set max_event_size: 8388608" in text


def test_the_digest_of_a_packed_answer_is_no_answer(send):
    def bare(signed):
        return {key: value for key, value in signed.items() if key != "packed"}

    assert send("x" * 100_000, bare) is None
