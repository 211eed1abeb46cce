"""What the nodes of a cluster have in common, for the tests of its gates."""

from __future__ import annotations

from kvmha.core.errors import texts
from kvmha.core.serialize import from_dict
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.observing.problems import gates
from tests.support.observed import snapshot_from

NAMES = ["ha-host1", "ha-host2", "ha-host3"]
SBD = "/dev/disk/by-id/scsi-lab-sbd"
STORE = "/dev/disk/by-id/scsi-lab-vmstore"


def change(answers, node, path, value):
    *above, last = path
    inner = answers[node]
    for step in above:
        inner = inner[step]
    inner[last] = value


def hosts(facts, cls=HostFacts):
    """Return the ``facts`` of the nodes that answer, parsed."""
    return {node: from_dict(cls, data) for node, data in facts.items() if data}


def problems(spec, answers, gate="validated"):
    """Return what keeps ``gate`` closed when the nodes answer ``answers``."""
    return gates.gate(gate).problems(spec, snapshot_from(spec, answers, 0.0))


def lines(spec, answers, gate="validated"):
    return texts(problems(spec, answers, gate))
