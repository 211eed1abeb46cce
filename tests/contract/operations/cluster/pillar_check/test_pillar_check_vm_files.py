"""``kvmha check FILE`` on a master adds the VMs in kvmha's own files."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core import files
from kvmha.operations.cli.dispatch import perform

APP1 = "name: app1\nmemory: 1GiB\ndescription: '{{ no Jinja }}'\n"


@pytest.fixture
def check(tmp_path, example, capsys):
    """Return a function that checks a pillar whose placement names app1, beside that VM's file."""
    pillar = example("lab") | {"placement": {"apart": [{"vms": ["app1", "web1"]}]}}
    (tmp_path / "site.sls").write_text(yaml.safe_dump({"kvmha": pillar}))

    def run(text, cluster=pillar["cluster"]["name"], vm="app1"):
        files.write(tmp_path / f"kvmha/{cluster}/vms/{vm}.yaml", text)
        status = perform(["check", str(tmp_path / "site.sls"), "-c", str(tmp_path)])
        return status, capsys.readouterr().out

    return run


def test_the_vms_of_this_cluster_count(check):
    assert check(APP1, cluster="other")[0] == 1
    status, output = check(APP1)
    assert status == 0 and "site.sls, 1 VM in /" in output


@pytest.mark.parametrize(
    ("text", "error"),
    [
        (f"{APP1}vpcus: 2\n", "app1.yaml:4:1: vpcus: is not a known key"),
        ("name: app1\nmemory: [\n", "app1.yaml:3:1: file: is not valid YAML"),
        ("name: app2\n", "app1.yaml:1:1: name: must be app1"),
        ("", "app1.yaml:1:1: name: must be app1"),
    ],
)
def test_an_error_names_the_file_and_its_line(check, text, error):
    status, output = check(text)
    assert status == 1 and error in output


def test_a_vm_in_two_files_is_an_error(check):
    check(APP1)
    status, output = check("name: web1\nmemory: 1GiB\n", vm="web1")
    assert status == 1 and "web1.yaml:1:1: name:" in output
