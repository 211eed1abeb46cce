"""The installation that the manual shows is safe on a master that is in use."""

from __future__ import annotations

import re
import subprocess

import pytest
import salt.config
import salt.fileserver
import yaml

from kvmha.pillar import load
from tests.conftest import ROOT
from tests.installation import block

TOP = yaml.safe_load((ROOT / "pillar/top.sls").read_text(encoding="utf-8"))["base"]


@pytest.fixture
def install(tmp_path):
    """Return a function that types the commands for a clone, below ``tmp_path``."""
    commands = block("ln -s") + block("chmod 600")
    script = re.sub(r"^[#>] ", "", commands, flags=re.MULTILINE)
    script = re.sub(r"(?<![\w.])/(srv|etc)/", rf"{tmp_path}/\1/", script)
    (tmp_path / "etc/salt/pki/master").mkdir(parents=True)

    def run():
        argv = ["bash", "-c", script.replace("/opt/kvmha", str(ROOT))]
        return subprocess.run(argv, check=False, capture_output=True, text=True).stderr

    return run


def test_installing_keeps_what_a_master_has_and_can_be_repeated(install, tmp_path):
    own = {
        "srv/salt/_modules/ours.py": "# ours",
        "srv/pillar/top.sls": "base: {}",
        "srv/pillar/kvmha_secrets.sls": "kvmha_secrets: {ipmi1: x}",
    }
    for name, text in own.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    assert install() == ""
    assert "File exists" in install()
    assert {name: (tmp_path / name).read_text() for name in own} == own
    assert (tmp_path / "srv/pillar/kvmha_secrets.sls").stat().st_mode & 0o777 == 0o600

    settings = {"root_dir": str(tmp_path), "file_roots": {"base": [str(tmp_path / "srv/salt")]}}
    (tmp_path / "etc/salt/master").write_text(yaml.safe_dump(settings))
    opts = salt.config.master_config(str(tmp_path / "etc/salt/master"))
    served = salt.fileserver.Fileserver(opts).file_list({"saltenv": "base"})
    expected = {
        "_modules/ours.py",
        "_modules/corosync.py",
        "_utils/kvmha/core/plan.py",
        "kvmha/init.sls",
    }
    assert expected <= set(served)


def test_external_pillars_in_files_of_their_own_are_joined(tmp_path):
    """The manual sends a list in the main file there: Salt would ignore it."""
    (tmp_path / "master.d").mkdir()
    (tmp_path / "master").write_text("ext_pillar: [{ignored: {}}]")
    (tmp_path / "master.d/before.conf").write_text("ext_pillar: [{ours: {}}]")
    conf = (ROOT / "salt/master.d/kvmha.conf").read_text(encoding="utf-8")
    assert yaml.safe_load(block("ext_pillar:")) == yaml.safe_load(conf)
    (tmp_path / "master.d/kvmha.conf").write_text(conf)
    external = salt.config.master_config(str(tmp_path / "master"))["ext_pillar"]
    assert external == [{"ours": {}}, {"kvmha": {}}]


def test_top_file_names_the_nodes_of_the_example_by_their_ids(example):
    """A pattern would give passwords to any minion whose id fits, ``*`` to all."""
    assert not [target for target in TOP if re.search(r"[*?\[@]", target)]
    with_passwords = {target: sls for target, sls in TOP.items() if "kvmha_secrets" in sls}
    nodes = [node.minion_id for node in load(example("three_node")).nodes]
    assert with_passwords == {",".join(nodes): [{"match": "list"}, "kvmha", "kvmha_secrets"]}
    assert yaml.safe_load(block("match: list"))["base"] == TOP
