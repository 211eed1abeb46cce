"""Commands, changes, failover and provisioning on a real cluster of three nodes, in one run."""

from __future__ import annotations

import json
import re
import statistics
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import yaml

from benchmarks.figures import Target, ratio, table
from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.model import timeouts
from kvmha.stack.pillar import load
from lab import bmc
from lab.api import Lab, Node
from lab.errors import LabError
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.long.day_two import edited, set_secrets

Say = Callable[[str], None]
PILLAR = CHECKOUT / "pillar/examples/lab.sls"
VM = "web1"
STORE = "/srv/vmstore"
IMAGE_MIB = 64
VMS = 20
# What looks at a cluster that is as the pillar says, and how many times a test.ping it may take.
LOOKS = {"kvmha.status": 2.0, "kvmha.plan": 3.0, "kvmha.deploy": 3.0}
NEW_VM = "a new VM"
CHANGES = {"a longer token": 10.0, NEW_VM: 12.0}  # the same for deployments that change it
SHORT_TOKEN = "1s"


@dataclass
class Failover:
    """Seconds of one failover, from the loss of power to the guest's next sign of life."""

    detection: float
    fencing: float
    start: float
    total: float


@dataclass
class Measured:
    """Everything that was measured, in seconds."""

    floor: dict[str, float] = field(default_factory=dict)
    starts: list[float] = field(default_factory=list)
    failovers: list[Failover] = field(default_factory=list)
    ipmi_failovers: list[Failover] = field(default_factory=list)
    changes: dict[str, list[float]] = field(default_factory=lambda: {name: [] for name in CHANGES})
    jobs: dict[str, int] = field(default_factory=dict)  # Salt jobs of each of CHANGES
    beside: dict[str, list[float]] = field(default_factory=dict)  # a ping before each command
    copies: list[float] = field(default_factory=list)
    states: list[float] = field(default_factory=list)
    second: list[float] = field(default_factory=list)
    highstates: list[float] = field(default_factory=list)
    bare_highstates: list[float] = field(default_factory=list)
    looks: dict[str, list[float]] = field(default_factory=lambda: {name: [] for name in LOOKS})

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, runs: int, say: Say) -> None:
    """Boot a lab, deploy, measure ``runs`` times; take the lab down, whatever happens.

    Raises LabError when a step does not come about.
    """
    with Lab("bench", say) as lab:
        lab.up(nodes=3, image="prepared", salt="3008", pillar=PILLAR, bmc=True)
        _enlarge(lab, (runs + 1) * 2 * VMS * IMAGE_MIB)  # OCFS2 frees space late
        story = Story(lab)
        with edited(story) as pillar:
            del pillar["validate"]  # failovers follow
        story.deploy()
        for run in range(runs):
            _look(story, results, say)
            with edited(story) as pillar:
                pillar["corosync"]["token"] = f"{11 + run}s"
            _deploy(story, "a longer token", results, say)
            _add_vm(story, results, say)
        with edited(story) as pillar:
            pillar["corosync"] = _pillar()["corosync"]
        story.deploy()
        for _ in range(runs):
            _provisioning(story, results, say)
            results.starts.append(_planned_start(story))
            say(f"planned start: {results.starts[-1]:.1f} s")
            results.failovers.append(_failover(story))
            say(f"failover: {results.failovers[-1]}")
        results.floor = _floor(results)
        _fence_by_ipmi(story)
        for _ in range(runs):
            results.ipmi_failovers.append(_failover(story))
            say(f"failover with IPMI: {results.ipmi_failovers[-1]}")


def measure_new_vm(results: Measured, name: str, runs: int, say: Say) -> None:
    """Add ``runs`` VMs to the cluster in the lab ``name``. They stay, and so does the lab."""
    story = Story(Lab(name, say))
    if not story.lab.is_up():
        raise LabError(f"lab '{name}' is not up", f"python -m lab up --name {name}")
    story.deploy()  # new modules and pending changes are not part of the measurement
    for _ in range(runs):
        _add_vm(story, results, say)


def _pillar(path: Path = PILLAR) -> dict[str, Any]:
    return dict(yaml.safe_load(path.read_text(encoding="utf-8"))["kvmha"])


def _add_vm(story: Story, results: Measured, say: Say) -> None:
    with edited(story) as pillar:
        pillar["vms"].append(_pillar()["vms"][0] | {"name": f"new{len(pillar['vms'])}"})
    _deploy(story, NEW_VM, results, say)


def _deploy(story: Story, name: str, results: Measured, say: Say) -> None:
    """Time the deployment of the change ``name``, and count its Salt jobs."""
    ping, cache = _ping(story, name, results), story.lab.paths.salt / "cache/jobs"
    before, began = set(cache.glob("*/*/ha-host*")), time.monotonic()
    stages = story.deploy()["stages"]
    results.changes[name].append(seconds := time.monotonic() - began)
    results.jobs[name] = len({path.parent for path in set(cache.glob("*/*/ha-host*")) - before})
    say(f"{name}: {seconds:.1f} s, test.ping {ping:.1f} s, {results.jobs[name]} jobs, {stages}")


def _ping(story: Story, name: str, results: Measured) -> float:
    """Time a ``test.ping`` of all nodes, as the reference for the command ``name``."""
    began = time.monotonic()
    story.lab.master.run(["salt", "--timeout=120", "ha-host*", "test.ping"], timeout=600)
    results.beside.setdefault(name, []).append(seconds := time.monotonic() - began)
    return seconds


def _fence_by_ipmi(story: Story) -> None:
    """Deploy IPMI as the first fencing level and SBD as the second, with a short token.

    The fenced host stays off, as with SBD: it would boot on the cores of the others.
    """
    fencing = _pillar(CHECKOUT / "pillar/examples/lab_breadth.sls")["fencing"]
    for device in fencing["devices"]:
        device["params"]["pcmk_reboot_action"] = "off"
    set_secrets(story, {"ipmi": bmc.PASSWORD})
    with edited(story) as pillar:
        pillar["fencing"] |= {key: fencing[key] for key in ("devices", "levels")}
        pillar["corosync"]["token"] = SHORT_TOKEN
    story.deploy()


def _enlarge(lab: Lab, mebibytes: int) -> None:
    """Make the disk of the VMs larger than tests need it; nodes see that when they boot."""
    for node in lab.nodes:
        node.run("sync")  # its minion's new key
        lab.off(node.name)
    files.resize(lab.paths.disk("vmstore"), mebibytes << 20)
    files.write(lab.paths.grown("vmstore"), "")
    for node in lab.nodes:
        lab.on(node.name)
    lab.wait_minions()


def _floor(results: Measured) -> dict[str, float]:
    """Return the least that the configuration implies, and the guest's own start."""
    spec = load(_pillar())
    derived = timeouts.derive(spec)
    return {
        "token": derived.token.total_seconds(),
        "consensus": derived.consensus.total_seconds(),
        "msgwait": derived.msgwait.total_seconds(),
        "guest start": statistics.median(results.starts),
    }


def _look(story: Story, results: Measured, say: Say) -> None:
    """Time a ``test.ping`` of all nodes, and each way to see that nothing is to be done."""

    def timed(*argv: str) -> float:
        began = time.monotonic()
        story.lab.master.run([*argv], timeout=600)
        return time.monotonic() - began

    for name, seconds in results.looks.items():
        ping = _ping(story, name, results)
        seconds.append(timed("salt-run", name))
        say(f"{name}: {seconds[-1]:.1f} s, test.ping {ping:.1f} s")
    states, first = story.lab.paths.salt / "srv/salt", story.nodes[0].name  # it has most to plan
    files.write(states / "bare_top.sls", "base: {'*': [bare]}\n")
    files.write(states / "bare.sls", "nothing: test.nop\n")
    results.highstates.append(timed("salt", first, "state.top", "top.sls"))
    results.bare_highstates.append(timed("salt", first, "state.top", "bare_top.sls"))
    say(f"highstate: {results.highstates[-1]:.1f} s, bare {results.bare_highstates[-1]:.1f} s")


def _planned_start(story: Story) -> float:
    """Return the seconds from asking for the VM to its sign of life, with nothing else to do."""
    node = story.nodes[0]
    role = f"crm_resource --resource vm-{VM} --meta"
    stop = f"{role} --set-parameter target-role --parameter-value Stopped"
    node.run(f"{stop} && crm_resource --wait", timeout=300)
    before = len(story.counts(VM))
    began = time.monotonic()
    node.run(f"{role} --delete-parameter target-role")
    _alive(story, before)
    return time.monotonic() - began


def _failover(story: Story) -> Failover:
    """Cut the power of the VM's host for good; return what its survivors' journals say."""
    host = story.host_of(VM)
    assert host
    watcher = next(node for node in story.nodes if node.name != host)
    before = len(story.counts(VM))
    began = _clock(watcher)
    story.lab.off(host)
    _alive(story, before)
    ended = _clock(watcher)
    detected = _logged(watcher, began, rf"{host}.* state is now lost")
    fenced = _logged(watcher, began, rf"targeting {host} .*: OK")
    story.lab.on(host)
    story.lab.wait_minions()
    story.until(story.is_whole)
    return Failover(
        round(detected - began, 1), round(fenced - detected, 1), round(ended - fenced, 1),
        round(ended - began, 1),
    )  # fmt: skip


def _alive(story: Story, before: int) -> None:
    """Wait for a count that the guest had not said before; nodes that are away do not answer."""
    up = [node for node in story.nodes if node.state()["power"] == "on"]
    log = f"{STORE}/{VM}/serial.log"

    def missing() -> str:
        output = up[0].run(f"cat {log}", check=False, timeout=60).stdout
        count = len(re.findall(r"^\d{10} [a-p]{8}\r?$", output, re.M))
        return "" if count > before else f"{VM} has not counted on from {before}"

    eventually(missing, timeout=600, interval=0.5)


def _clock(node: Node) -> float:
    return float(node.run("date +%s.%N").stdout)


def _logged(node: Node, since: float, pattern: str) -> float:
    """Return when the journal of ``node`` said what ``pattern`` matches, first after ``since``."""
    journal = node.run(f"journalctl --output=short-unix --since=@{since:.0f}", timeout=60).stdout
    for line in journal.splitlines():
        stamp = line.split(" ", 1)[0]
        if re.search(pattern, line) and float(stamp) >= since:
            return float(stamp)
    raise AssertionError(f"{node.name} did not say {pattern}")


def _provisioning(story: Story, results: Measured, say: Say) -> None:
    """Copy an image twenty times by itself; then by twenty states; then find it all done."""
    node = story.nodes[0]
    source = "/var/tmp/bench.raw"
    node.run(f"test -s {source} || dd if=/dev/urandom of={source} bs=1M count={IMAGE_MIB}")
    alone = f"{STORE}/alone"
    loop = f"for i in $(seq {VMS}); do cp {source} {alone}/$i.raw; sync {alone}/$i.raw; done"
    node.run(f"mkdir -p {alone}; cat {source} >/dev/null")
    results.copies.append(_timed(node, loop))
    node.run(f"rm -r {alone}")
    vms = [_vm(number, source) for number in range(VMS)]
    results.states.append(_states(story, vms))
    results.second.append(_states(story, vms))
    node.run(f"rm -r {STORE}/bench*")
    say(f"copies {results.copies[-1]:.1f} s, states {results.states[-1]:.1f} s, "
        f"a second run {results.second[-1]:.1f} s")  # fmt: skip


def _timed(node: Node, command: str) -> float:
    began = time.monotonic()
    node.run(command, timeout=600)
    return time.monotonic() - began


def _vm(number: int, source: str) -> dict[str, Any]:
    disk = {"file": "disk0.raw", "size": f"{IMAGE_MIB}MiB", "source": source}
    return {"name": f"bench{number:02}", "type": "qemu", "memory": "32MiB", "disks": [disk]}


def _states(story: Story, vms: list[dict[str, Any]]) -> float:
    """Apply one state for each VM, in one run; return the seconds that the states took."""
    spec = _pillar() | {"vms": vms}
    text = json.dumps({vm["name"]: {"libvirt_domain.defined": [{"spec": spec}]} for vm in vms})
    node = story.nodes[0]
    node.run("cat >/var/tmp/bench.sls", text=text)
    call = "salt-call --out=json state.template /var/tmp/bench.sls"
    answer = json.loads(node.run(call, timeout=900).stdout)["local"]
    failed = [state["comment"] for state in answer.values() if not state["result"]]
    assert not failed, failed[0]
    return sum(state["duration"] for state in answer.values()) / 1000


def targets(results: Measured) -> list[Target]:
    """Return what the project asks of itself, beside what was measured."""
    floor = sum(results.floor.values()) if results.floor else None
    total = _median([failover.total for failover in results.failovers])
    pings = {name: _median(seconds) for name, seconds in results.beside.items()}
    times = results.looks | results.changes
    ipmi = _median([failover.total for failover in results.ipmi_failovers])
    looks = [
        Target(f"{name} / test.ping", most, ratio(_median(times[name]), pings.get(name)), unit="x")
        for name, most in (LOOKS | CHANGES).items()
    ]
    states = ratio(_median(results.states), _median(results.copies))
    highstate = ratio(_median(results.highstates), _median(results.bare_highstates))
    return [
        *looks,
        Target("highstate of a converged node / bare highstate", 2.0, highstate, unit="x"),
        Target("failover / floor of the configuration", 1.15, ratio(total, floor), unit="x"),
        Target(f"failover with IPMI and a token of {SHORT_TOKEN}", 15.0, ipmi, unit=" s"),
        Target(f"provisioning {VMS} VMs: states' time / copying alone", 1.2, states, unit="x"),
    ]


def _median(seconds: list[float]) -> float | None:
    return statistics.median(seconds) if seconds else None


def text(results: Measured) -> str:
    """Return everything for a person."""
    rows = [
        [str(number), way, *(f"{value:.1f}" for value in asdict(failover).values())]
        for way, failovers in (("SBD", results.failovers), ("IPMI", results.ipmi_failovers))
        for number, failover in enumerate(failovers, 1)
    ]
    floor = " + ".join(f"{name} {value:.1f}" for name, value in results.floor.items())
    pairs = zip(results.copies, results.states, results.second, strict=False)
    parts = [
        "## failover: power lost -> the guest counts on",
        table(["run", "", "detection", "fencing", "start", "total"], rows),
        f"floor: {floor} = {sum(results.floor.values()):.1f} s",
        f"## provisioning {VMS} VMs of {IMAGE_MIB} MiB",
        table(
            ["run", "", "copying alone", "states", "second run"],
            [
                [str(run), "", *(f"{seconds:.1f}" for seconds in row)]
                for run, row in enumerate(pairs, 1)
            ],
        ),
    ]
    medians = [
        [
            name,
            str(results.jobs.get(name, "")),
            f"{_median(seconds):.1f}",
            f"{_median(results.beside[name]):.1f}",
        ]
        for name, seconds in (results.looks | results.changes).items()
        if seconds
    ]
    return "\n\n".join(
        [
            *(parts if results.copies else ()),
            "## medians",
            table(["", "Salt jobs", "seconds", "test.ping"], medians),
            "## asked for",
            "\n".join(target.line() for target in targets(results)),
        ]
    )
