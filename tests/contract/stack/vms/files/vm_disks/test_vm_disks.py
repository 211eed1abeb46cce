"""VMs on devices through Salt's real loader: filled once, never over content, seeds, checksums."""

from __future__ import annotations

import hashlib
import http.server
import os
import stat
import threading
from pathlib import Path

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev, identity
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired_disks as domain_disks
from kvmha.stack.vms.files import images, vm_disks
from tests.contract.stack.vms.files.vm_disks.conftest import IMAGE, MIB, USER_DATA
from tests.support.real import disks


def test_a_device_is_filled_once_and_then_left_alone(defined, pillar, device, folder):
    image = pillar["vms"][0]["disks"][0]["source"]
    planned = defined(test=True)
    assert planned["result"] is None, planned["comment"]
    assert f"domain:web1:device[{device}] = from {image}" in planned["comment"]
    assert disks.read(device) == bytes(16 * MIB)

    ret = defined()
    assert ret["result"] is True, ret["comment"]
    assert disks.read(device) == IMAGE.ljust(16 * MIB, b"\0")
    xml = (folder / "web1.xml").read_text()
    assert f'<source dev="{device}"/>' in xml

    disks.write(device, 0, b"written by the guest")
    for test in (True, False):
        again = defined(test)
        assert (again["result"], again["changes"]) == (True, {}), again["comment"]
    assert disks.read(device).startswith(b"written by the guest")


@pytest.mark.parametrize("have", ["qcow2", "http"])
def test_qcow2_and_http_sources_are_converted(defined, pillar, device, tmp_path, have):
    image = tmp_path / "image.raw"
    if have == "qcow2":
        given = str(tmp_path / "image.qcow2")
        disks.run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", str(image), given)
        pillar["vms"][0]["disks"][0]["source"] = given
        ret = defined()
    else:
        handler = lambda *words: Quiet(*words, directory=str(tmp_path))  # noqa: E731
        with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            address = f"http://127.0.0.1:{server.server_port}"
            pillar["vms"][0]["disks"][0]["source"] = f"{address}/missing.raw"
            missing = defined()
            pillar["vms"][0]["disks"][0]["source"] = f"{address}/image.raw"
            ret = defined()
            server.shutdown()
        assert missing["result"] is False
        assert "missing.raw" in missing["comment"], missing["comment"]
    assert ret["result"] is True, ret["comment"]
    assert disks.read(device).startswith(IMAGE)


class Quiet(http.server.SimpleHTTPRequestHandler):
    """Serves a folder and says nothing of it."""

    def log_message(self, *arguments):
        """Say nothing."""


@pytest.mark.parametrize("make", [disks.ext4, disks.text_in_the_head, disks.text_in_the_tail])
def test_a_used_device_is_refused_without_consent(defined, pillar, device, make, folder):
    make(device)
    before = disks.read(device)
    for test in (True, False):
        ret = defined(test, allow="data_loss")
        assert ret["result"] is False
        assert f"{device} contains {disks.FOREIGN[make]}" in ret["comment"]
        assert "set existing: true to keep the data" in ret["comment"]
    assert disks.read(device) == before
    assert not (folder / "disks.json").exists()

    pillar["consent"] = {"overwrite": disks.consent(ret["comment"])}
    assert "allow='{data_loss: [web1]}'" in defined()["comment"]
    ret = defined(allow="data_loss")
    assert ret["result"] is True, ret["comment"]
    assert disks.read(device)[: len(IMAGE)] == IMAGE
    assert make.__name__ not in str(blockdev.probe(Runner(), device))


def test_consent_that_was_forgotten_in_the_pillar_destroys_nothing(defined, pillar, device):
    disks.ext4(device)
    pillar["consent"] = {"overwrite": disks.consent(defined()["comment"])}
    assert defined(allow="data_loss")["result"] is True
    disks.write(device, MIB * 4, b"written by the guest")
    assert defined(allow="data_loss")["changes"] == {}
    assert b"written by the guest" in disks.read(device)


def test_an_existing_device_is_taken_with_what_is_on_it(defined, pillar, device):
    disks.ext4(device)
    before = disks.read(device)
    pillar["vms"][0]["disks"] = [{"device": device, "size": "16MiB", "existing": True}]
    ret = defined()
    assert ret["result"] is True, ret["comment"]
    assert f"domain:web1:device[{device}]" not in ret["changes"]
    assert disks.read(device) == before


def test_a_device_that_is_too_small_or_missing_is_an_error(defined, pillar, device):
    pillar["vms"][0]["disks"][0]["size"] = "17MiB"
    assert "has 16MiB, expected at least 17MiB" in defined()["comment"]
    pillar["vms"][0]["disks"][0]["device"] = "/dev/disk/by-id/scsi-none"
    assert "no such device on this node" in defined()["comment"]


def test_a_wrong_checksum_is_refused_before_a_byte_is_written(defined, pillar, device, folder):
    pillar["vms"][0]["disks"][0]["checksum"] = f"sha256:{hashlib.sha256(b'other').hexdigest()}"
    ret = defined()
    assert ret["result"] is False
    assert hashlib.sha256(IMAGE).hexdigest() in ret["comment"]
    assert disks.read(device) == bytes(16 * MIB)
    pillar["vms"][0]["disks"] = [pillar["vms"][0]["disks"][0] | {"file": "a.raw", "device": ""}]
    assert "wrong checksum: expected sha256:" in defined()["comment"]
    assert not list(folder.glob("*.raw"))
    pillar["vms"][0]["disks"][0]["checksum"] = f"sha256:{hashlib.sha256(IMAGE).hexdigest()}"
    assert defined()["result"] is True


def test_a_finished_disk_is_not_replaced_by_another_one_in_silence(
    defined, pillar, device, monkeypatch
):
    monkeypatch.setattr(identity, "identity", lambda _: "3600-one")
    assert defined()["result"] is True
    monkeypatch.setattr(identity, "identity", lambda _: "3600-two")
    assert f"{device} is not the disk that web1 was created with" in defined()["comment"]


def test_progress_is_told_in_percents_that_rise(tmp_path, device):
    source = tmp_path / "source.raw"
    disks.write(device, 0, b"\xff" * 16 * MIB)  # zeros of the image are written, not assumed
    source.write_bytes(os.urandom(MIB) * 4 + bytes(4 * MIB))
    percents: list[int] = []
    images.fill_device(
        Runner(), device, source, size=16 * MIB, end=16 * MIB - 4096, on_progress=percents.append
    )
    assert percents == sorted(percents)
    assert percents[-1] == 100
    assert disks.read(device)[: 8 * MIB] == source.read_bytes()


@pytest.mark.timeout(300)
def test_a_program_that_is_followed_fails_like_any_other():
    with pytest.raises(CommandFailed, match=r"exited with 3: no luck"):
        Runner().follow(["sh", "-c", "echo no luck >&2; exit 3"], print, timeout=120)
    with pytest.raises(CommandFailed, match=r"timed out.*stopped after 0\.3 s"):
        Runner().follow(["sleep", "infinity"], print, timeout=0.3)
    with pytest.raises(CommandFailed):
        Runner().follow(["no-such-program"], print, timeout=120)


def test_a_fetched_seed_is_checked_and_not_quoted(defined, pillar, monkeypatch):
    monkeypatch.setattr("kvmha.stack.handlers.domain.secret_of", lambda *_: "password: verysecret")
    pillar["vms"][0]["seed"] = {"user_data": "secret:web1"}
    comment = defined(test=True)["comment"]
    assert "seed.user_data of web1: cloud-init ignores it" in comment
    assert "verysecret" not in comment


def test_a_seed_is_a_disk_that_cloud_init_finds(defined, pillar, device, folder):
    pillar["vms"][0]["seed"] = {"user_data": "secret:web1", "network_config": "version: 2\n"}
    planned = defined(test=True)
    assert "+ domain:web1:seed = a new seed" in planned["comment"]
    ret = defined()
    assert ret["result"] is True, ret["comment"]
    assert "verysecret" not in str(planned) + str(ret)
    seed = folder / "seed.iso"
    assert stat.S_IMODE(seed.stat().st_mode) == 0o600
    assert disks.run("blkid", "-p", "-o", "value", "-s", "LABEL", str(seed)).strip() == "cidata"
    for name, text in (
        ("user-data", USER_DATA),
        ("meta-data", "instance-id: web1\nlocal-hostname: web1\n"),
        ("network-config", "version: 2\n"),
    ):
        assert extracted(seed, name) == text
    first = seed.read_bytes()
    assert defined()["changes"] == {}

    seed.unlink()
    assert list(defined()["changes"]) == ["domain:web1:seed"]
    assert seed.read_bytes() == first
    pillar["vms"][0]["seed"]["user_data"] = "#cloud-config\n"
    assert list(defined()["changes"]) == ["domain:web1:seed"]
    del pillar["vms"][0]["seed"]
    ret = defined()
    assert list(ret["changes"]) == ["domain:web1:disk[vdzz]"], ret["comment"]
    assert seed.exists(), "the VM may run on another node"
    assert "the node that runs the VM deletes it" in ret["comment"]


def test_a_password_of_a_screen_is_readable_by_root_alone(defined, pillar, folder):
    screen = {"type": "vnc", "more": {"passwd": "verysecret"}}
    pillar["vms"][0]["domain"] = {"devices": {"graphics": [screen]}}
    planned, ret = defined(test=True), defined()
    assert ret["result"] is True, ret["comment"]
    assert "verysecret" not in str(planned) + str(ret)
    xml = folder / "web1.xml"
    assert 'passwd="verysecret"' in xml.read_text()
    assert stat.S_IMODE(xml.stat().st_mode) == 0o600


def extracted(iso: Path, name: str) -> str:
    out = iso.with_name(f"out-{name}")
    disks.run("xorriso", "-osirrox", "on", "-indev", str(iso), "-extract", f"/{name}", str(out))
    text = out.read_text()
    out.unlink()
    return text


def test_a_secret_that_is_not_there_is_named(defined, pillar):
    pillar["vms"][0]["seed"] = {"user_data": "secret:web2"}
    assert "pillar kvmha_secrets has no 'web2'" in defined()["comment"]


def test_a_record_that_is_no_json_is_not_taken_for_a_new_disk(pillar, device, folder):
    folder.mkdir()
    (folder / "disks.json").write_text("{")
    spec = load(pillar)
    with pytest.raises(KvmhaError, match=r"disks.json is damaged"):
        vm_disks.observe(Runner(), spec, spec.vms[0], {})


def test_a_volume_that_is_not_active_here_is_planned_with_a_note(pillar):
    pillar["vms"][0]["disks"] = [{"volume": "vg-none/web1", "size": "1GiB"}]
    pillar["storage"]["volume_groups"] = [
        {
            "name": "vg-none",
            "devices": ["/dev/disk/by-id/scsi-lvm"],
            "volumes": [{"name": "web1", "size": "1GiB"}],
        }
    ]
    spec = load(pillar)
    observed = vm_disks.observe(Runner(), spec, spec.vms[0], {})
    notes: list[str] = []
    changes = domain_disks.changes(spec, spec.vms[0], observed, notes, files=False)
    assert [change.text() for change in changes] == ["+ domain:web1:volume[vg-none/web1] = empty"]
    assert notes == [
        "/dev/vg-none/web1 is not visible here yet; it will be checked for data before writing"
    ]


def test_the_note_of_a_wipe_does_not_stay_on_the_disk(defined, pillar, device):
    disks.swap(device)
    pillar["consent"] = {"overwrite": disks.consent(defined()["comment"])}
    del pillar["vms"][0]["disks"][0]["source"]
    assert defined(allow="data_loss")["result"] is True
    assert blockdev.probe(Runner(), device) == ()
    assert blockdev.read_note(device).text == ""
