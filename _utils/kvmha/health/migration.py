"""May each VM that moves live really come to each node? Judged before the cluster may try."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.values import rounded_size, size
from kvmha.health import answers
from kvmha.health.answers import Observations
from kvmha.schema.cluster import ClusterSpec
from kvmha.vms.schema import Vm

Facts = Mapping[str, Any]
Reasons = list[str]
Matrix = dict[str, dict[str, Reasons]]

_ASPECT = "migration"


def check(spec: ClusterSpec, observations: Observations) -> list[Problem]:
    """Return a problem for each VM and node that would break it: the reason and a next step."""
    problems = [*answers.silent(observations), *answers.broken(observations, _ASPECT)]
    for name, row in matrix(spec, observations).items():
        for node, reasons in row.items():
            problems += [Problem(f"{name} on {node}", reason) for reason in reasons]
    return problems


def matrix(spec: ClusterSpec, observations: Observations) -> Matrix:
    """Return VM -> node -> what would break the VM there; nothing where it may come.

    Nodes that a VM avoids are left out, as are those that did not answer.
    """
    facts = dict(answers.values(observations, _ASPECT))
    return {
        vm.name: {
            node: [
                *_missing(vm, node, facts),
                *_cpu(vm, node, facts),
                *_unreachable(vm, node, facts),
            ]
            for node in facts
            if node not in vm.avoid
        }
        for vm in spec.vms
        if vm.migrate
    }


def table(spec: ClusterSpec, observations: Observations) -> list[str]:
    """Return the matrix as lines of text, one for each VM, one column for each node."""
    rows = matrix(spec, observations)
    if not rows:
        return ["no VM uses live migration (vms[].migrate)"]
    facts = dict(answers.values(observations, _ASPECT))
    nodes = [node.name for node in spec.nodes]
    cells = [["vm", *nodes]]
    for name, row in rows.items():
        runs = {
            node: node_facts["vms"].get(name, {}).get("runs") for node, node_facts in facts.items()
        }
        cells.append([name, *(_cell(node, row, runs) for node in nodes)])
    widths = [max(len(line[at]) for line in cells) for at in range(len(nodes) + 1)]
    return [
        "  ".join(text.ljust(width) for text, width in zip(line, widths, strict=True)).rstrip()
        for line in cells
    ]


def _cell(node: str, row: Mapping[str, Reasons], runs: Mapping[str, bool | None]) -> str:
    if node not in row:
        return "?" if node not in runs else "avoids"
    if row[node]:
        return "NO"
    return "runs" if runs.get(node) else "ok"


def _missing(vm: Vm, node: str, facts: Mapping[str, Facts]) -> Iterator[str]:
    """Yield what ``node`` itself lacks: the XML, what it names, memory."""
    vm_facts = facts[node]["vms"][vm.name]
    if vm_facts["xml"] not in ("", "absent"):
        yield f"cannot read the domain XML: {vm_facts['xml']}"
    elif vm_facts["xml"] and _anywhere(vm, facts, lambda view: view["xml"] == ""):
        yield (
            "the domain XML is missing (hint: check with crm_mon -1r that the filesystem is "
            "mounted)"
        )
    for path, there in vm_facts["disks"].items():
        # What is nowhere is still to be made.
        if not there and _anywhere(vm, facts, lambda view, path=path: view["disks"].get(path)):
            yield f"disk {path} is missing (hint: check the mount or the LUN mapping)"
    for kind, hint in _NAMED.items():
        for name, there in vm_facts[f"{kind}s"].items():
            if not there:
                yield f"there is no active {kind} {name} (hint: {hint})"
    free = facts[node]["memory"]
    if not vm_facts["runs"] and free and vm.memory > free:
        yield (
            f"needs {size(vm.memory)} of memory, but only {rounded_size(free)} are free (hint: "
            f"move or shrink other VMs, or set vms[].avoid: [{node}])"
        )


_NAMED = {
    "bridge": "create it as on the other nodes; see: ip link",
    "network": "run virsh net-start, or set start_resources in params",
    "pool": "run virsh pool-start, or set start_resources in params",
}


def _cpu(vm: Vm, node: str, facts: Mapping[str, Facts]) -> Iterator[str]:
    """Yield what ``node``'s processor lacks; a VM without a CPU of its own takes QEMU's."""
    vm_facts = facts[node]["vms"][vm.name]
    mode, model = vm_facts["cpu_mode"], vm_facts["cpu_model"]
    if not mode:
        return
    cpu = facts[node]["cpus"].get(vm_facts["virttype"], {})
    if "error" in cpu:
        yield f"cannot determine the host's CPU models: {cpu['error']}"
    elif mode == "custom" and model and model not in cpu["models"]:
        yield f"the host does not support CPU model {model} (hint: specify an older model)"
    elif mode != "custom":
        yield from _host_cpu(vm, node, facts, mode)


def _host_cpu(vm: Vm, node: str, facts: Mapping[str, Facts], mode: str) -> Iterator[str]:
    virttype = facts[node]["vms"][vm.name]["virttype"]
    cpu = facts[node]["cpus"][virttype]
    for other, node_facts in facts.items():
        other_cpu = node_facts["cpus"].get(virttype, {})
        if other == node or other in vm.avoid or "error" in other_cpu or not other_cpu:
            continue
        lacks = sorted({*other_cpu["host_features"]} - {*cpu["host_features"]})
        exact = mode == "host-passthrough" and other_cpu["host_model"] != cpu["host_model"]
        if lacks or exact:
            difference = (
                f"lacks {', '.join(lacks)}"
                if lacks
                else f"is a different model, {cpu['host_model']}"
            )
            yield (
                f"cannot migrate from {other} with {mode}: this host's CPU {difference} (hint: "
                "specify a CPU model that all nodes support)"
            )


def _unreachable(vm: Vm, node: str, facts: Mapping[str, Facts]) -> Iterator[str]:
    """Yield why other nodes cannot send the VM to ``node``."""
    for other, node_facts in facts.items():
        reason = node_facts["peers"].get(node)
        if reason and other not in vm.avoid:
            yield f"cannot migrate from {other}: {reason}"


def _anywhere(vm: Vm, facts: Mapping[str, Facts], holds: Any) -> bool:
    return any(holds(node_facts["vms"][vm.name]) for node_facts in facts.values())
