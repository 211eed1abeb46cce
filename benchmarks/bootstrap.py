"""Two unconfigured hosts to a running cluster with SBD: kvmha beside ``crm cluster init``."""

from __future__ import annotations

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
    """Seconds of each tool's steps."""

    crmsh: dict[str, float] = field(default_factory=dict)
    kvmha: dict[str, float] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, say: Say) -> None:
    """Build the cluster with each tool, on new nodes that have the packages."""
    document = yaml.safe_load(PILLAR.read_text(encoding="utf-8"))["kvmha"]
    cluster = {key: document[key] for key in ("cluster", "corosync", "fencing")}
    with tempfile.TemporaryDirectory() as folder:
        pillar = Path(folder, "pair.sls")
        files.write(pillar, yaml.safe_dump({"kvmha": cluster | {"nodes": document["nodes"][:2]}}))
        with Lab("bench", say).up(nodes=2, salt="3008", pillar=pillar) as lab:
            _by_kvmha(Story(lab), results.kvmha)
        with Lab("bench", say).up(nodes=2, salt="3008", pillar=pillar) as lab:
            install(Story(lab), "crmsh", Path(folder))
            _by_crmsh(Story(lab), results.crmsh)


def _by_kvmha(story: Story, seconds: dict[str, float]) -> None:
    began = time.monotonic()
    stages = story.deploy()["stages"]
    story.until(lambda: story.succeeds("ha-host1", _RUNNING))
    seconds.update({stage["name"]: stage["seconds"] for stage in stages})
    seconds["total"] = time.monotonic() - began


def _by_crmsh(story: Story, seconds: dict[str, float]) -> None:
    story.everywhere(AS_ON_SUSE)
    began = time.monotonic()
    story.nodes[0].run(INIT_BY_CRMSH, timeout=900)
    seconds["init"] = time.monotonic() - began
    for command in JOIN_BY_CRMSH:
        story.nodes[0].run(command, timeout=900)
    story.until(lambda: story.succeeds("ha-host1", _RUNNING))
    total = time.monotonic() - began
    seconds.update({"second node": total - seconds["init"], "total": total})


def text(results: Measured) -> str:
    """Return the table, and the target."""
    rows = [
        [tool, step, f"{seconds:.1f}"]
        for tool, steps in asdict(results).items()
        for step, seconds in steps.items()
    ]
    times = ratio(results.kvmha.get("total"), results.crmsh.get("total"))
    target = Target("hosts to a running cluster: kvmha / crmsh", 1.0, times, unit="x")
    return f"{table(['tool', 'step', 'seconds'], rows)}\n\n{target.line()}"
