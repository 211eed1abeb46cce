"""Jobs on a simulated cluster: each directory in ``scenarios/`` is played to its end.

``scenario.yaml`` has ``steps``, and optionally ``changed``: changes to ``../../pillar.yaml``.

* ``run: COMMAND`` types ``salt-run kvmha.COMMAND``. BACKUP in it is the name of the last backup.
  Add ``repeats: true`` if a second run is meant to do the work again.
* ``given: COMMAND`` only prepares something: it gets no preview, second run or kill.
* ``fault: WORDS`` is one of ``Site.fault``.
* ``pillar: CHANGES`` edits the pillar.

A scenario is played with no node, the first and the last in maintenance; each has its expected
log. ``known_faults`` maps the names of such logs to the reason why their kills fail.

To write all logs anew, and then review them with ``git diff``:

    KVMHA_WRITE_LOGS=1 .venv/bin/python -m pytest tests/simulated -k test_log
"""

from __future__ import annotations

import functools
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.conftest import slow
from tests.simulated.scenario_player import Run, interruptions, run

SCENARIOS = Path(__file__).with_name("scenarios")
OUT = {"all_in_service": None, "first_out": 0, "last_out": -1}
NAMES = sorted(path.name for path in SCENARIOS.iterdir())
STARTS = ["all_in_service", slow("first_out"), slow("last_out")]
SLOW_KILLS = ("filesystem_removal", "cluster_wide_change", "node_removal")


def _scenario(name: str) -> dict[str, Any]:
    return yaml.safe_load((SCENARIOS / name / "scenario.yaml").read_text())


@pytest.fixture(scope="module")
def play(site_with, changed) -> Callable[[str, str], tuple[str, list[Run]]]:
    """Return a function that returns the log of a scenario, and its runs."""

    @functools.cache
    def played(name: str, start: str) -> tuple[str, list[Run]]:
        scenario, runs = _scenario(name), []
        site = site_with(scenario.get("changed"), OUT[start])
        log = site.cluster.log
        for step in scenario["steps"]:
            if "run" in step:
                runs.append(run(site, step["run"], repeats=step.get("repeats", False)))
            elif "given" in step:
                log.append(f"$ {step['given']}")
                log.append(f"exit {site.type(step['given']).status}")
            elif "fault" in step:
                log.append(f"! {step['fault']}")
                site.fault(*step["fault"].split())
            else:
                log.append(f"! pillar: {', '.join(step['pillar'])}")
                site.document = changed(site.document, step["pillar"])
        return "\n".join([*log, *site.summary(), ""]), runs

    return played


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("start", STARTS)
def test_log(play, name: str, start: str) -> None:
    log, path = play(name, start)[0], SCENARIOS / name / f"{start}.txt"
    if os.environ.get("KVMHA_WRITE_LOGS"):
        path.write_text(log)
    assert log == path.read_text()


@pytest.mark.parametrize("name", [slow(name) if name in SLOW_KILLS else name for name in NAMES])
@pytest.mark.parametrize("start", STARTS)
def test_a_killed_run_is_continued_to_the_same_end(request, play, name: str, start: str) -> None:
    if reason := _scenario(name).get("known_faults", {}).get(start):
        request.applymarker(pytest.mark.xfail(reason=reason, strict=False))
    failures = [text for whole in play(name, start)[1] for text in interruptions(whole)]
    assert not failures, "\n".join(failures)
