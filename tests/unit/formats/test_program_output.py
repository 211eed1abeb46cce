"""Parsers of other programs' output, on what these programs printed.

Each directory ``tests/cases/program_output/PROGRAM/CASE``, named for the program's version, has its
output and what is read from it.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import pytest
import yaml

from kvmha.core.serialize import to_dict
from kvmha.stack.corosync import format_cmap, format_tools
from kvmha.stack.fencing.format_tools import devices
from kvmha.stack.pacemaker import format_crm_mon, format_crm_verify
from kvmha.stack.storage.lvm import format_report
from kvmha.stack.storage.ocfs2 import format as ocfs2
from kvmha.stack.vms.libvirt import format_virsh
from tests.conftest import ROOT

CASES = ROOT / "tests/cases/program_output"
NAMES = {"1": "ha-host1", "2": "ha-host2"}
PARSERS: Mapping[str, Callable[[str], Any]] = {
    "corosync-cfgtool": format_tools.states,
    "corosync-cmapctl": format_cmap.values,
    "corosync-quorumtool": lambda text: format_tools.quorum(text, NAMES),
    "crm_mon": format_crm_mon.parse,
    "crm_verify": format_crm_verify.errors,
    "debugfs.ocfs2": ocfs2.parse,
    "lvm": format_report.parse,
    "stonith_admin": devices,
    "virsh": format_virsh.domstats,
}


@pytest.mark.parametrize(
    "case", sorted(CASES.glob("*/*")), ids=lambda case: str(case.relative_to(CASES))
)
def test_output_is_read(case):
    parse = PARSERS[case.parent.name]
    expected = yaml.safe_load((case / "parsed.yaml").read_text())
    assert to_dict(parse((case / "output.txt").read_text())) == expected
