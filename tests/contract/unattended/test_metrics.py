"""Figures of a real cluster of one, written by the timer's program, read by node_exporter."""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest

from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.host import platforms
from kvmha.stack.monitoring import desired
from kvmha.stack.pillar import load
from kvmha.unattended import metrics
from tests.support.real import disks
from tests.support.real.cluster_of_one import Inside, started
from tests.unit.observing.views.test_metrics import read

LIBRARY = Path(metrics.__file__).parents[2]
DEVICE = (
    '<primitive id="fencing-null" class="stonith" type="null"><instance_attributes id="fn-i">'
    '<nvpair id="fn-1" name="hostlist" value="ha-host1 ha-host9"/>'
    "</instance_attributes></primitive>"
)


@pytest.fixture(scope="module")
def node():
    with started() as pid:
        yield Inside(pid)


@pytest.fixture
def spec(example, changed, monkeypatch):
    """A cluster whose first node is there alone; its SBD disk is not there."""
    monkeypatch.setattr(metrics.usage, "of_host", lambda _: {})  # it has no libvirt
    return load(changed(example("lab"), {"monitoring": {"metrics": True}}))


def figures(runner, spec):
    config = desired.MetricsSettings("ha-host1", {}, "", "", "external/sbd", sbd_config="/none")
    text = metrics.render(spec, metrics.observe(runner, spec, config))
    return text, {
        " ".join([name, *(value for key, value in labels if key != "cluster")]): value
        for (name, labels), value in read(text).items()
    }


def test_a_real_cluster_is_told_as_it_is(node, spec):
    node.run(["cibadmin", "--create", "--scope", "resources", "--xml-text", DEVICE])
    before = figures(node, spec)[1]
    assert before["kvmha_corosync_up"] == before["kvmha_quorate"] == before["kvmha_dc"] == 1
    assert before["kvmha_expected_votes"] == before["kvmha_members"] == 1
    assert [key for key in before if key.startswith("kvmha_partition ")], before
    assert before["kvmha_vm_active web1"] == 0
    assert before["kvmha_drift_changes cib"] > 10  # nothing of the pillar is there yet
    assert before["kvmha_sbd_device_ok /dev/disk/by-id/scsi-lab-sbd"] == 0


def test_a_fencing_has_its_time(node, spec):
    eventually(lambda: "" if "fencing-null" in _registered(node) else "not registered", timeout=120)
    node.run(["stonith_admin", "--reboot", "ha-host9"], timeout=120)
    values = figures(node, spec)[1]
    now = float(
        subprocess.run(["date", "+%s.%N"], capture_output=True, text=True, check=True).stdout
    )
    assert 0 <= now - values["kvmha_fenced_timestamp_seconds ha-host9"] < 120


def _registered(node):
    return node.run(["stonith_admin", "--list-registered"], ok=None).stdout


@pytest.fixture
def exporter(tmp_path):
    """Start node_exporter on loopback; yield its folder of textfiles and what it serves."""
    disks.needs("prometheus-node-exporter")
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    folder = tmp_path / "textfiles"
    folder.mkdir()
    command = [
        "prometheus-node-exporter",
        f"--web.listen-address=127.0.0.1:{port}",
        "--collector.disable-defaults",
        "--collector.textfile",
        f"--collector.textfile.directory={folder}",
    ]
    process = subprocess.Popen(command, stderr=subprocess.DEVNULL)

    def scraped():
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=120) as answer:
            return answer.read().decode()

    def missing():
        try:
            return "" if scraped() else "empty"
        except OSError as error:
            return str(error)

    try:
        eventually(missing, timeout=120, interval=0.2)
        yield folder, scraped
    finally:
        process.kill()
        process.wait()


def test_node_exporter_serves_what_was_written(node, spec, exporter):
    folder, scraped = exporter
    text, _ = figures(node, spec)
    (folder / "kvmha.prom").write_text(text)
    served = read(scraped())
    assert served[("node_textfile_scrape_error", ())] == 0
    ours = {key: value for key, value in served.items() if key[0].startswith("kvmha_")}
    assert ours == read(text) and len(ours) > 20


def test_the_program_of_the_timer_writes_the_file(example, changed, tmp_path, exporter):
    """As systemd starts it: no Salt, nothing but this Python and the library."""
    folder, scraped = exporter
    ours = "/srv/kvmha.prom"  # the pillar takes no folder for temporary files
    document = changed(example("lab"), {"monitoring": {"metrics": True, "path": ours}})
    here = desired.Here(load(document), document, platforms.DEBIAN, "ha-host1")
    for path, text in desired.files(here).items():
        target = tmp_path / path.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        # Where it is written, not what the pillar said: one blank deep.
        target.write_text(text.replace(f'\n "path": "{ours}"', f'\n "path": "{folder}/kvmha.prom"'))
    config = tmp_path / desired.CONFIG.lstrip("/")
    argv = [sys.executable, "-m", "kvmha.unattended.metrics", str(config)]
    env = {"PATH": os.environ["PATH"], "PYTHONPATH": str(LIBRARY)}
    done = subprocess.run(argv, env=env, cwd="/", capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert (folder / "kvmha.prom").stat().st_mode & 0o777 == 0o644
    assert read(scraped())[("kvmha_nodes_configured", (("cluster", "alpha"),))] == 3
    config.unlink()
    done = subprocess.run(argv, env=env, cwd="/", capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "Traceback" not in done.stderr
    assert "kvmha_metrics.managed" in done.stderr


def test_systemd_understands_the_units(example, tmp_path):
    document = example("monitoring")
    here = desired.Here(load(document), document, platforms.DEBIAN, "ha-host1")
    units = []
    for path, text in desired.files(here).items():
        if path.startswith("/etc/systemd"):
            units.append(tmp_path / Path(path).name)
            units[-1].write_text(text)
    done = Runner().run(["systemd-analyze", "verify", *map(str, units)], ok=None)
    lines = [line for line in done.output.splitlines() if "kvmha" in line]
    assert len(units) == 2 and lines == [], done.output
    assert (
        json.loads(desired.files(here)[desired.CONFIG])["path"]
        == "/var/lib/node_exporter/kvmha.prom"
    )
