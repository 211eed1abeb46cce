"""kvmha's commands as they run on one of three Pacemakers, with the fixtures for that."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from kvmha.core.plan import Plan
from kvmha.operations.vm.move import on_node as vm_move
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, retries, standby
from tests.support.real.cluster_of_three import VERSIONS, started, until

VMS = ("db1", "ap1")


@pytest.fixture(scope="module")
def spec(example, changed, tmp_path_factory):
    """Return a cluster whose two VMs migrate live, and prefer the hosts in order."""
    pillar, store = example("lab"), tmp_path_factory.mktemp("vmstore")
    keys = pillar["vms"][0] | {"migrate": True, "prefer": ["ha-host1", "ha-host2"]}
    for name in VMS:
        (store / name).mkdir()
    vms = [keys | {"name": name} for name in VMS]
    return load(changed(pillar, {"vms": vms, "storage.filesystems[0].mount": str(store)}))


@pytest.fixture(scope="module", params=VERSIONS, ids="pacemaker{}".format)
def three(request, spec, tmp_path_factory):
    with started(tmp_path_factory.mktemp("three"), spec, request.param) as cluster:
        yield cluster


@pytest.fixture
def site(three, spec):
    """Yield the cluster, in which db1 runs on ha-host1."""
    three.reset("db1")
    with ThreadPoolExecutor() as pool:
        made = Site(three, spec, pool.submit)
        assert made.db1.hosts() == ["ha-host1"]
        yield made
        three.release_all()
    assert not made.db1.ran_twice() and not made.ap1.ran_twice(), made.db1.log()
    for log in three.shared.glob("*/var-log/pacemaker/pacemaker.log"):
        is_rejected = b"Invalid expression" in log.read_bytes()
        assert not is_rejected, f"an agent takes a rejected XPath for no match; see {log}"


class Site:
    """Commands run on ha-host3. ``background`` begins one, and ``told`` has their progress."""

    def __init__(self, three, spec, background):
        self.three, self.background, self.told = three, background, []
        self.runner = three.on("ha-host3")
        self.here = NodeContext(self.runner, spec, "ha-host3", self.told.append)
        self.db1, self.ap1 = map(three.vm, VMS)

    def run(self, command):
        return self.three.run(command, "ha-host3")

    def maintenance(self, host, *, end=False):
        switches = standby.standby([host], "" if end else "maintenance")
        return standby.apply(self.runner, switches, None, self.here.tell)

    def move(self, vm, to):
        return vm_move.move(self.here, (vm,), to, Plan())

    def deploy(self, allow="reload", **words):
        wanted = desired.of_words(load_part({"cib": words}).cib, unmanaged="keep")
        return resources.apply(self.runner, wanted, allow=allow, on_progress=self.here.tell)[0]

    def start_ap1(self):
        self.three.set_role("ap1", "Started")
        self.until_protected("ap1", "ha-host1")
        (self.three.shared / "log/ap1").unlink()

    def cib(self):
        return cib.parse(pacemaker.require_cib(self.runner))

    def leftovers(self):
        """Return kvmha's temporary constraints and pins."""
        root = self.cib()
        return [*root.xpath("//rsc_location/@id[starts-with(., 'kvmha-')]"), *history.pins(root)]

    def is_in_standby(self, host):
        return pacemaker.status(self.runner)["nodes"][host]["standby"]

    def until_shown(self, state):
        def states():
            return [item.state for item in history.under_way(self.cib(), time.time())]

        until(lambda: state in states(), f"no VM is {state}")

    def until_protected(self, vm, host):
        """Wait until Pacemaker manages ``vm`` on ``host`` alone, and is at rest."""

        def is_protected():
            status = pacemaker.status(self.runner)
            (resource,) = retries.instances(status, f"vm-{vm}")
            return resource["managed"] and retries.hosts(status, f"vm-{vm}") == [host]

        until(is_protected, f"{vm} is not protected on {host}; logs: {self.three.shared}")
        self.three.settle()
        assert is_protected() and self.three.vm(vm).hosts() == [host]


def location(vm, node, score):
    """Return a location constraint in the words of the pillar."""
    return {
        "kind": "location",
        "id": f"{vm}-{node}",
        "rsc": f"vm-{vm}",
        "node": node,
        "score": score,
    }
