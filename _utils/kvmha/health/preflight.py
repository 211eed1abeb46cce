"""Before anything is touched: are these the hosts, disks and clocks that the pillar means?"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

import kvmha
from kvmha.core.errors import Problem, texts
from kvmha.core.salt_commands import is_managed_server
from kvmha.core.values import duration
from kvmha.corosync import validate_version as corosync_version
from kvmha.health import answers, capacity
from kvmha.health.disks import check_disks, check_initiators, missing, spared
from kvmha.health.pillar_warnings import warnings
from kvmha.pacemaker.desired import initial
from kvmha.spec.cluster import ClusterSpec, Node
from kvmha.storage.dlm_links import check_tcp

Facts = Mapping[str, Any]


def check(
    spec: ClusterSpec, observations: Mapping[str, Mapping[str, Any] | None], *, window: float
) -> list[Problem]:
    """Return everything that speaks against starting.

    ``observations`` is node name -> answer of ``kvmha_observe.plan``, ``window`` the seconds
    within which all were given: clocks that differ by less than that cannot be told apart.
    """
    problems = [*answers.silent(observations), *answers.broken(observations)]
    facts = _valid(observations)
    for node in spec.nodes:
        if node.name in facts:
            for check in _NODE_CHECKS:
                problems += [
                    Problem(node.name, line) for line in check(spec, node, facts[node.name])
                ]
    memory = capacity.check(spec, _memory(facts))
    disks = [*check_disks(spec, facts, without=spared(spec, facts)), *check_initiators(spec, facts)]
    together = [*_corosync(spec, facts), *_locks(spec, facts), *_clocks(spec, facts, window)]
    return [*problems, *together, *check_tcp(spec, facts), *disks, *memory]


def notes(spec: ClusterSpec, observations: Mapping[str, Mapping[str, Any] | None]) -> list[str]:
    """Return what is worth to know before starting, and speaks not against it."""
    facts = _valid(observations)
    gone = [
        f"{node}: has no {path}; SBD keeps working without it" for node, path in spared(spec, facts)
    ]
    return [
        *(str(warning) for warning in warnings(spec)),
        *sorted(gone),
        *(str(note) for node_facts in facts.values() for note in node_facts.get("notes", ())),
        *_path_notes(facts),
        *_pending_disks(spec, facts),
        *texts(capacity.notes(spec, _memory(facts))),
    ]


def in_use(observations: Mapping[str, Mapping[str, Any] | None]) -> list[str]:
    """Return what shows that hosts were in use before the run: something may be in production."""
    facts = _valid(observations)
    unknown = [f"{node}: state unknown" for node in observations if node not in facts]
    return unknown + [
        f"{node}: {line}" for node, node_facts in facts.items() for line in node_facts["in_use"]
    ]


def _valid(observations: Mapping[str, Mapping[str, Any] | None]) -> dict[str, Facts]:
    return {
        node: answer
        for node, answer in observations.items()
        if answer is not None and "error" not in answer
    }


def _memory(facts: Mapping[str, Facts]) -> dict[str, int]:
    return {
        node: node_facts["memory"] for node, node_facts in facts.items() if node_facts.get("memory")
    }


def _version(_spec: ClusterSpec, node: Node, facts: Facts) -> Iterator[str]:
    if facts["version"] != kvmha.__version__:
        hint = "run salt-run saltutil.sync_all, and upgrade any copy installed with pip"
        if is_managed_server():
            hint = f"salt {node.minion_id} saltutil.sync_all, then restart its minion"
        yield f"has kvmha {facts['version']}, but the master has {kvmha.__version__} (hint: {hint})"


def _hostname(_spec: ClusterSpec, node: Node, facts: Facts) -> Iterator[str]:
    if facts["hostname"] != node.name:
        yield (
            f"the host name is {facts['hostname']} (hint: set nodes[].name to the output of "
            "`uname -n`, which Pacemaker uses as the node name)"
        )


def _addresses(_spec: ClusterSpec, node: Node, facts: Facts) -> Iterator[str]:
    for number, address in enumerate(node.links):
        if address not in facts["addresses"]:
            yield f"has no address {address} for link {number} (hint: see `ip address`)"


def _watchdog(spec: ClusterSpec, _node: Node, facts: Facts) -> Iterator[str]:
    sbd = spec.fencing.sbd
    if sbd is None:
        return
    device = facts.get("watchdog_device", sbd.watchdog_device)
    if users := facts.get("watchdog_users"):
        yield (
            f"{device} is in use by {', '.join(users)} (hint: SBD needs exclusive "
            "access; disable that program's watchdog (corosync: resources.watchdog_device, "
            "systemd: RuntimeWatchdogSec), or change fencing.sbd.watchdog_device)"
        )
    if where := facts.get("watchdog_denied"):
        yield (
            f"{sbd.watchdog_module} would not be loaded at boot: {where} blocks it (hint: remove "
            "that entry, or change fencing.sbd.watchdog_module)"
        )
    if facts["watchdog"]:
        return
    if not sbd.watchdog_module:
        yield (
            f"has no {device} (hint: load the driver of its hardware"
            " watchdog, or set fencing.sbd.watchdog_module: softdog)"
        )
    elif not facts.get("watchdog_module", True):
        yield (
            f"has no {device} and no kernel module {sbd.watchdog_module} (hint: "
            "install the package that provides the module, or change fencing.sbd.watchdog_module)"
        )


def _kvm(spec: ClusterSpec, _node: Node, facts: Facts) -> Iterator[str]:
    names = [vm.name for vm in spec.vms if vm.type == "kvm"]
    if names and not facts["kvm"]:
        yield (
            f"has no /dev/kvm, required by {', '.join(names)} (hint: enable virtualisation in the "
            "firmware, or set vms[].type: qemu for slow emulation)"
        )


def _mounts(_spec: ClusterSpec, _node: Node, facts: Facts) -> Iterator[str]:
    for mount, real in facts.get("linked", {}).items():  # the kernel lists a mount by its real path
        yield f"the mount point {mount} resolves to another path (hint: set mount: {real})"
    for mount, path in facts.get("hidden", {}).items():
        yield (
            f"mounting {mount} would hide local files, such as {path} (hint: move them away, or "
            "choose another mount point)"
        )


def _adopted(spec: ClusterSpec, _node: Node, facts: Facts) -> Iterator[str]:
    if spec.as_found and not facts["in_use"]:
        yield (
            f"is a new node and would not be configured with: {', '.join(spec.as_found)} (hint: "
            "empty as_found first)"
        )


def _refused(_spec: ClusterSpec, _node: Node, facts: Facts) -> Iterator[str]:
    yield from facts.get("refused", ())
    yield from facts.get("path_problems", ())


_NODE_CHECKS: tuple[Callable[[ClusterSpec, Node, Facts], Iterator[str]], ...] = (
    _version,
    _hostname,
    _addresses,
    _watchdog,
    _kvm,
    _mounts,
    _adopted,
    _refused,
)


def _corosync(spec: ClusterSpec, facts: Mapping[str, Facts]) -> list[Problem]:
    """Nodes of one cluster speak one version, and it can do what the pillar says."""
    versions = {
        node: node_facts["corosync"]
        for node, node_facts in facts.items()
        if "corosync" in node_facts
    }
    if len(set(versions.values())) > 1:
        listed = ", ".join(f"{node} has {version}" for node, version in versions.items())
        hint = "stop the cluster and upgrade all nodes"
        return [Problem("", f"corosync 2 and 3 cannot form one cluster: {listed}", hint)]
    return [
        Problem("", str(problem))
        for version in set(versions.values())
        for problem in corosync_version.problems(spec, version)
    ]


def _locks(spec: ClusterSpec, facts: Mapping[str, Facts]) -> list[Problem]:
    """Every node can speak what DLM speaks; a new cluster gets what its first node can."""
    speaks = {
        node: node_facts["sctp"] for node, node_facts in facts.items() if "sctp" in node_facts
    }
    running = {node_facts.get("locks_over") for node_facts in facts.values()} - {None, ""}
    is_new = not running and speaks.get(spec.nodes[0].name) and initial(spec)
    if "sctp" not in running and not is_new:
        return []
    hint = "run `modprobe sctp` there: the module is not installed, or /etc/modprobe.d blocks it"
    text = "the kernel has no SCTP, which DLM needs to use several links"
    return [Problem(node, text, hint) for node, can in speaks.items() if not can]


def _clocks(spec: ClusterSpec, facts: Mapping[str, Facts], window: float) -> list[Problem]:
    if len(facts) < 2:
        return []
    times = {node: node_facts["time"] for node, node_facts in facts.items()}
    slow, fast = min(times, key=times.__getitem__), max(times, key=times.__getitem__)
    apart = times[fast] - times[slow] - window
    if apart * 1000 <= spec.time.max_skew:
        return []
    allowed = duration(spec.time.max_skew)
    text = f"{slow} is at least {apart:.0f} s behind {fast}; the limit is {allowed}"
    return [Problem("clocks", text, "set time.servers, or correct the clock")]


def _path_notes(facts: Mapping[str, Facts]) -> list[str]:
    nodes: dict[str, list[str]] = {}
    for node, node_facts in facts.items():
        for note in node_facts.get("path_notes", ()):
            nodes.setdefault(note, []).append(node)
    return [f"{', '.join(names)}: {note}" for note, names in nodes.items()]


def _pending_disks(spec: ClusterSpec, facts: Mapping[str, Facts]) -> Iterator[str]:
    for node, node_facts in facts.items():
        paths = missing(spec, node_facts)
        if paths and node_facts.get("pending"):
            waits = ", ".join(node_facts["pending"])
            yield (
                f"{node}: {', '.join(paths)}: not found yet; checked again after configuring "
                f"{waits}"
            )
