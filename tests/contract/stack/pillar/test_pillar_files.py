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
