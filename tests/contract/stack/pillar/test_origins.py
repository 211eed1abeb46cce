"""An error of a rendered pillar names its VM, and its line if only one file can be the source."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import Problem
from kvmha.stack.pillar.origins import described

VMS = "kvmha:\n  vms:\n    - name: web1\n    - name: app1\n      memroy: 1GiB\n"


@pytest.mark.parametrize(
    ("files", "position"),
    [
        ({"vms.sls": VMS, "old.sls": VMS.replace("web1", "web0")}, "vms.sls:5:7: "),
        ({"vms.sls": VMS, "beta.sls": f"{VMS}  nodes: [beta1]\n"}, "vms.sls:5:7: "),
        ({"vms.sls": VMS, "copy.sls": VMS}, ""),
        ({"vms.sls": VMS.replace("1GiB", "{{ size }}")}, ""),
    ],
)
def test_the_position_is_shown_only_if_it_is_certain(tmp_path, files, position):
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    problem, document = Problem("vms[1].memroy", "is unknown"), yaml.safe_load(VMS)["kvmha"]
    (line,) = described([problem], document, {"base": [str(tmp_path)]})
    assert line.removeprefix(f"{tmp_path}/") == f"{position}VM app1: vms[1].memroy: is unknown"
