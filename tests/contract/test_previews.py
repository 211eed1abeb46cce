"""What Pacemaker would do about a change, as plans tell it. Cases: tests/cases/previews

``cib.xml`` was written by crm_simulate 2.1.5, but for what the name of a case says.
"""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from kvmha.core.runner import Runner
from kvmha.pillar import load_part
from kvmha.resources import desired as build
from kvmha.resources import system as resources

CASES = sorted((Path(__file__).parents[1] / "cases" / "previews").iterdir())


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_preview_of_case(case):
    part = load_part({"cib": yaml.safe_load((case / "change.yaml").read_text())})
    desired = build.of_words(part.cib, unmanaged="keep")
    plan = resources.plan(Runner(), desired, str(case / "cib.xml"))
    # Pacemaker 3.0.0 and 3.0.3 have other words for a CIB of a later release: plan_3*.txt.
    assert plan.text() + "\n" in [path.read_text() for path in sorted(case.glob("plan*.txt"))]
