"""The installation that the manual shows is safe on a master that is in use."""

from __future__ import annotations

import re
import subprocess

import salt.config
import salt.fileserver
import yaml

from kvmha.stack.pillar import load
from tests.conftest import ROOT
from tests.support.installation import block, copy_source, install_clone

TOP = yaml.safe_load((ROOT / "pillar/top.sls").read_text(encoding="utf-8"))["base"]


def test_a_clone_is_served_beside_the_masters_own_files_and_can_be_upgraded(tmp_path):
    (tmp_path / "srv/salt/_modules").mkdir(parents=True)
    (tmp_path / "srv/salt/_modules/ours.py").write_text("# ours")
    clone = copy_source(tmp_path / "clone")
    (former := clone / "_modules/former.py").touch()
    install_clone(clone, tmp_path)
    former.unlink()
    # SUSE's Salt follows no link out of a file root.
    more = f"root_dir: {tmp_path}\nfileserver_ignoresymlinks: true"
    (tmp_path / "master").write_text(install_clone(clone, tmp_path) + more)
    opts = salt.config.master_config(str(tmp_path / "master"))
    served = salt.fileserver.Fileserver(opts).file_list({"saltenv": "base"})
    modules = ("_modules/ours.py", "_modules/corosync.py", "_runners/cannot_run_kvmha.py")
    assert {*modules, "_utils/kvmha/core/plan.py", "kvmha/init.sls"} <= set(served)
    assert "_modules/former.py" not in served


def test_an_existing_password_file_is_kept_and_made_private(tmp_path):
    for name in ("etc/salt/pki/master", "srv/pillar"):
        (tmp_path / name).mkdir(parents=True)
    (secrets := tmp_path / "srv/pillar/kvmha_secrets.sls").write_text("# ours")
    script = re.sub("/(srv|etc)/", rf"{tmp_path}/\1/", block("chmod 600").replace("# ", ""))
    subprocess.run(["sh", "-ec", script], check=True)
    assert (secrets.read_text(), secrets.stat().st_mode & 0o777) == ("# ours", 0o600)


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
