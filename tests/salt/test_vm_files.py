"""The external pillar adds the VMs in kvmha's own files: Salt's pillar, as a master compiles it."""

from __future__ import annotations

import json

import pytest
import salt.config
import salt.pillar
import yaml

from kvmha.stack.pillar.format_yaml import as_yaml
from tests.conftest import ROOT

DOCUMENT = {
    "cluster": {"name": "alpha"},
    "nodes": [{"name": "ha-host1"}, {"name": "new-host"}],
    "vms": [{"name": "web1"}],
}
TEXTS = ["{{ 7 * 7 }} {% raw %} {# a #}", "no", "010", "22:00", "2027-01-08", "u'a'", "ä\n b\n"]
APP1 = {"name": "app1", "tags": TEXTS}


@pytest.fixture
def files(tmp_path):
    """Return the folder with the VMs' files, on a master whose only node so far is ha-host1."""
    folder, roots = tmp_path / "kvmha/alpha", tmp_path / "pillar"
    (folder / "vms").mkdir(parents=True)
    (folder / "members.json").write_text(json.dumps(["ha-host1"]))
    (folder / "authkey").write_bytes(b"key")
    (folder / "vms/app1.yaml").write_text(as_yaml(APP1), encoding="utf-8")
    roots.mkdir()
    (roots / "top.sls").write_text("base: {'ha-host1': [a], 'new-host': [a], '*_master': [a]}")
    (roots / "a.sls").write_text(yaml.safe_dump({"kvmha": DOCUMENT}))
    return folder / "vms"


@pytest.fixture
def pillar(tmp_path, files):
    """Return a function: the pillar of a minion that sends ``override``, with these settings."""

    def compiled(minion, override=None, **settings):
        settings |= {"root_dir": str(tmp_path), "ext_pillar": [{"kvmha": {}}]}
        settings |= {"pillar_roots": {"base": [str(tmp_path / "pillar")]}}
        settings |= {"pillar_dirs": [str(ROOT / "_pillar")]}
        (tmp_path / "master").write_text(yaml.safe_dump(settings))
        opts = salt.config.master_config(str(tmp_path / "master"))
        return salt.pillar.Pillar(
            opts, {}, minion, "base", pillar_override=override
        ).compile_pillar()

    return compiled


@pytest.mark.parametrize("minion", ["ha-host1", "new-host", "salt_master"])
def test_whoever_has_the_cluster_gets_its_vms_with_their_texts(pillar, minion):
    assert pillar(minion)["kvmha"] == DOCUMENT | {"vms": [{"name": "web1"}, APP1]}


def test_a_master_that_merges_lists_has_each_vm_once(pillar):
    assert pillar("ha-host1", pillar_merge_lists=True)["kvmha"]["vms"] == [{"name": "web1"}, APP1]


def test_a_minion_that_only_claims_the_cluster_gets_no_vm(pillar):
    claim = {"kvmha": {"cluster": {"name": "alpha"}, "nodes": [{"name": "other"}]}}
    assert dict(pillar("other", claim)) == claim


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("name: app1\nparams: {password: hunter2\n", "app1.yaml:3: this is not valid YAML"),
        ("name: app2\n", "app1.yaml: expected name: app1"),
        ("", "app1.yaml: expected name: app1"),
    ],
)
def test_a_damaged_file_is_an_error_of_the_pillar_and_costs_no_key(pillar, files, text, error):
    (files / "app1.yaml").write_text(text)
    compiled = pillar("ha-host1")
    (line,) = compiled["_errors"]
    assert error in line and "hunter2" not in line
    assert compiled["kvmha_authkey"]
