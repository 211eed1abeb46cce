"""A secret of every kind is planted in the pillar, then every place is searched for it.

In each place a word that is no secret has to be found, or the search proves nothing.
"""

from __future__ import annotations

import re
import stat
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.salt import live

pytestmark = pytest.mark.slow

CONTROL = "PLANTED-CONTROL"
SECRET = re.compile(r"PLANTED_[A-Z_]+")
PILLAR = """
kvmha_secrets:
  ipmi: PLANTED_IPMI
  kg: PLANTED_IPMI_KG
  san: PLANTED_CHAP
  san.back: PLANTED_CHAP_BACK
  seed: "#cloud-config\\npassword: PLANTED_SEED"
kvmha:
  fencing:
    devices:
      - name: board1
        agent: fence_ipmilan
        params: {ip: 10.0.0.1, username: PLANTED-CONTROL}
        secrets: {password: ipmi, hexadecimal_kg: kg}
        nodes: [ha-host1]
      - name: board2
        agent: fence_ipmilan
        params: {ip: 10.0.0.2, password: PLANTED_INLINE, hexadecimal_kg: PLANTED_INLINE_KG}
        nodes: [ha-host2]
  storage:
    iscsi:
      targets:
        - iqn: iqn.2026-11.com.example:planted-control
          portals: ["127.0.0.1:3260"]
          user: kvm
          secret: san
          mutual_user: target
          mutual_secret: san.back
  vms:
    - name: PLANTED-CONTROL
      memory: 1GiB
      disks:
        - file: disk0.qcow2
          format: qcow2
          size: 1GiB
          source: "https://user:PLANTED_URL@images.example.com/a.qcow2"
      seed: {user_data: "#cloud-config\\npassword: PLANTED_SEED_INLINE", meta_data: "secret:seed"}
      install:
        iso: "https://user:PLANTED_ISO_URL@images.example.com/a.iso"
        answers: "rootpw PLANTED_ANSWERS"
      domain:
        devices:
          graphics:
            - {type: vnc, more: {passwd: PLANTED_VNC}}
            - {type: spice, more: {passwd: PLANTED_SPICE}}
"""
ASKED = (
    ("salt", "ha-host1", "state.apply", "kvmha.node", "test=True"),
    ("salt", "ha-host1", "state.show_sls", "kvmha.node"),
    ("salt", "ha-host1", "pacemaker.plan"),
    ("salt", "ha-host1", "kvmha_metrics.show"),
    ("salt", "ha-host1", "test.echo", CONTROL),
    ("salt-run", "kvmha.status", "drift=all", "silent=10", "--out=json"),
    ("salt-run", "kvmha.deploy", "test=True"),
    ("salt-run", "kvmha.support", "silent=10"),
    ("salt-run", "kvmha.report", "now=True", "path={folder}/cluster.html"),
)


@pytest.fixture(scope="module")
def planted(salt, example) -> Iterator[dict[str, str]]:
    """Yield what was said by everything that was asked, while the secrets were in the pillar."""
    added, alpha = yaml.safe_load(PILLAR), example("lab")
    alpha["fencing"] |= added["kvmha"]["fencing"]
    alpha["storage"] |= added["kvmha"]["storage"]
    alpha["vms"] += added["kvmha"]["vms"]
    salt.describe(alpha, live.beta(), {"kvmha_secrets": added["kvmha_secrets"]})
    salt.run("salt", "ha-host*", "saltutil.refresh_pillar", "wait=True")
    outputs = {}
    for command in ASKED:
        done = salt.run(*(argument.format(folder=salt.folder) for argument in command))
        outputs[" ".join(command)] = done.stdout + done.stderr
    yield outputs
    salt.describe(example("lab"), live.beta())
    salt.run("salt", "ha-host*", "saltutil.refresh_pillar", "wait=True")


def texts(folder: Path, *patterns: str) -> dict[str, str]:
    """Return the content of files below a folder."""
    paths = {path for pattern in patterns for path in folder.glob(pattern) if path.is_file()}
    return {str(path): path.read_bytes().decode(errors="replace") for path in sorted(paths)}


def for_others(folder: Path) -> dict[str, str]:
    """Return the content of the files below ``folder`` that any user of the host may read."""
    readable = {}
    for path in folder.iterdir():
        mode = path.lstat().st_mode
        if stat.S_ISDIR(mode) and mode & stat.S_IXOTH:
            readable |= for_others(path)
        elif stat.S_ISREG(mode) and mode & stat.S_IROTH:
            readable[str(path)] = path.read_bytes().decode(errors="replace")
    return readable


def leaks(places: dict[str, str], control: str = CONTROL) -> dict[str, list[str]]:
    """Return place -> secrets found there; the control has to be in one of the places."""
    assert any(control in text for text in places.values()), f"{control}: {list(places)}"
    leaked = {name: sorted(set(SECRET.findall(text))) for name, text in places.items()}
    return {name: secrets for name, secrets in leaked.items() if secrets}


def test_nothing_that_was_asked_shows_a_secret(planted):
    assert not leaks(planted)
    shown = [name for name, text in planted.items() if CONTROL in text]
    assert len(shown) >= 5, f"the pillar was not read: {shown}"


def test_the_job_cache_and_the_event_bus_hold_none(salt, planted):
    assert not leaks(texts(salt.folder, "cache/jobs/**/*"))


def test_reports_hold_none(salt, planted):
    assert not leaks(texts(salt.folder, "*.html"), control="ha-host1")


def test_debug_logs_hold_none(salt, planted):
    """They have each program with its arguments, so all that a list of processes shows, too."""
    for daemon in (salt.master, salt.minions["ha-host1"]):
        logs = texts(Path(daemon.config["log_file"]).parent, "*")
        assert "[DEBUG" in "".join(logs.values())
        assert not leaks(logs)


def test_files_that_others_may_read_hold_none(salt, planted):
    for daemon in (salt.master, salt.minions["ha-host1"]):
        folder = Path(daemon.config["root_dir"])
        (folder / "control").write_text(CONTROL)
        (folder / "control").chmod(0o644)
        pillar = set(map(str, salt.pillar.iterdir()))  # the administrator's own
        readable = {name: text for name, text in for_others(folder).items() if name not in pillar}
        assert not leaks(readable)
