"""Two unconfigured hosts to a running cluster with SBD: kvmha beside ``crm cluster init``."""

from __future__ import annotations

import statistics
import tempfile
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import yaml

from benchmarks.figures import Target, ratio, table
from benchmarks.lab import PILLAR
from kvmha.core import files
from lab.api import Lab
from tests.cluster.story import Story
from tests.long.other_tools import AS_ON_SUSE, INIT_BY_CRMSH, JOIN_BY_CRMSH, install

Say = Callable[[str], None]
# Both nodes are online, and the fencing resource runs.
_RUNNING = (
    "crm_mon -1 | grep -q 'Online:.*ha-host1 ha-host2' && crm_mon -1 | grep -q 'stonith.*Started'"
)


@dataclass
class Measured:
    """Seconds of each tool's steps, for each run."""

    crmsh: list[dict[str, float]] = field(default_factory=list)
    kvmha: list[dict[str, float]] = field(default_factory=list)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, runs: int, say: Say) -> None:
    """Build the cluster ``runs`` times with each tool, on new nodes that have the packages."""
    document = yaml.safe_load(PILLAR.read_text(encoding="utf-8"))["kvmha"]
    cluster = {key: document[key] for key in ("cluster", "corosync", "fencing")}
    with tempfile.TemporaryDirectory() as folder:
        pillar = Path(folder, "pair.sls")
        files.write(pillar, yaml.safe_dump({"kvmha": cluster | {"nodes": document["nodes"][:2]}}))
        for run in range(runs):
            with Lab("bench", say).up(nodes=2, salt="3008", pillar=pillar) as lab:
                results.kvmha.append(_by_kvmha(Story(lab)))
            say(f"kvmha: {results.kvmha[-1]}")
            with Lab("bench", say).up(nodes=2, salt="3008", pillar=pillar) as lab:
                files.make_folder(packages := Path(folder, str(run)))
                install(Story(lab), "crmsh", packages)
                results.crmsh.append(_by_crmsh(Story(lab)))
            say(f"crmsh: {results.crmsh[-1]}")


def _by_kvmha(story: Story) -> dict[str, float]:
    began = time.monotonic()
    stages = {stage["name"]: stage["seconds"] for stage in story.deploy()["stages"]}
    story.until(lambda: story.succeeds("ha-host1", _RUNNING))
    return stages | {"total": time.monotonic() - began}


def _by_crmsh(story: Story) -> dict[str, float]:
    story.everywhere(AS_ON_SUSE)
    began = time.monotonic()
    story.nodes[0].run(INIT_BY_CRMSH, timeout=900)
    init = time.monotonic() - began
    for command in JOIN_BY_CRMSH:
        story.nodes[0].run(command, timeout=900)
    story.until(lambda: story.succeeds("ha-host1", _RUNNING))
    total = time.monotonic() - began
    return {"init": init, "second node": total - init, "total": total}


def text(results: Measured) -> str:
    """Return the medians, and the target."""
    medians = {
        (tool, step): statistics.median(run[step] for run in runs)
        for tool, runs in asdict(results).items()
        for step in (runs[0] if runs else ())
    }
    rows = [[*key, f"{seconds:.1f}"] for key, seconds in medians.items()]
    times = ratio(medians.get(("kvmha", "total")), medians.get(("crmsh", "total")))
    target = Target("hosts to a running cluster: kvmha / crmsh", 1.0, times, unit="x")
    return f"{table(['tool', 'step', 'seconds'], rows)}\n\n{target.line()}"
