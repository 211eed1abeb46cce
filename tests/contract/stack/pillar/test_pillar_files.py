"""Files that nobody can read as a pillar: a line and the next step, and no traceback."""

from __future__ import annotations

import pytest
from salt.utils.yamlloader import SaltYamlSafeLoader

from kvmha.stack.pillar import pillar_files

GREETING = "kvmha:\n  cluster: {name: älpha}\n"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (
            GREETING.encode("latin-1"),
            "2:19: file: is not valid UTF-8 (hint: save it",
        ),
        (
            GREETING.encode("utf-16"),
            "1:1: file: is not valid UTF-8 (hint: save it",
        ),
        ("kvmha: {}".encode("utf-16-le"), "1:1: file: is not valid UTF-8 (hint: save it"),
        (b"kvmha: " + b"[" * 200 + b"]" * 200, "1:135: file: is nested too deeply"),
        (b"kvmha:\n  vms: " + b"9" * 5000, "2:8: file: contains a number that is too long"),
    ],
    ids=["latin-1", "utf-16", "no-bom", "deep", "long"],
)
def test_what_cannot_be_read_is_told_with_its_line(tmp_path, content, message):
    path = tmp_path / "kvmha.sls"
    path.write_bytes(content)
    findings = pillar_files.findings([str(path)], SaltYamlSafeLoader, lambda _ids: {})
    (problem,) = findings["problems"]
    assert problem.startswith(f"{path}:{message}")


@pytest.mark.parametrize("name", ["kvmha_secrets.sls", "kvmha_secrets/init.sls"])
def test_the_file_that_salt_cannot_read_is_named_wherever_salt_says_so(tmp_path, name):
    path = tmp_path / name
    path.parent.mkdir(exist_ok=True)
    path.write_text("a: 1\nb: ]")
    roots = {"base": [str(tmp_path / "other"), str(tmp_path)]}
    message = "Rendering SLS 'kvmha_secrets' failed"
    for end in (". Please see master log for details.", ", render error:\npassword: hunter2"):
        assert pillar_files.unread(f"ha-host1: {message}{end}", roots) == (
            f"ha-host1: Salt cannot read {path}:2:4 (hint: salt-run kvmha.validate_pillar {path})"
        )
    assert pillar_files.unread("ha-host1: is away", roots) == "ha-host1: is away"
