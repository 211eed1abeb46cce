"""The placement rules that are not met, although a host is there for them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvmha.core.errors import Problem
from kvmha.core.printable import some
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.resources import pinning
from kvmha.stack.resources.placement import Pair, wishes


def unmet(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield a note for each VM that would meet all its rules on another host."""
    if (view := snapshot.quorate_view) is None:
        return
    places = {
        vm.name: hosts[0]
        for vm in spec.vms
        if (hosts := snapshot.active_on(vm.resource)) and not snapshot.transition(vm.resource)
    }
    steered = {mark.get("about") for mark in snapshot.marks}  # by an operator, who has a reason
    rules: dict[str, list[Pair]] = {}
    for wish in wishes(spec):
        if wish.vm in places and wish.other in places:
            rules.setdefault(wish.vm, []).append(wish)
    for vm in (vm for vm in spec.vms if vm.name in rules and vm.resource not in steered):
        usable = (host for host in view.online if not snapshot.is_parked(host))
        hosts_left = [host for host in usable if host not in pinning.banned(spec, vm)]
        better = [host for host in hosts_left if not _broken(rules[vm.name], host, places)]
        if better and (broken := _broken(rules[vm.name], places[vm.name], places)):
            text = f"{vm.name} runs on {places[vm.name]}, but should run {some(broken, 3)}"
            hint = f"salt-run kvmha.move_vm {vm.name} to={better[0]}"
            yield Problem("", text, hint, "PLACEMENT_UNMET")


def _broken(rules: Sequence[Pair], host: str, places: dict[str, str]) -> list[str]:
    """Describe the ``rules`` of one VM that it would break on ``host``."""
    return [
        f"{'together with' if wish.why == 'together' else 'apart from'} {wish.other}"
        for wish in rules
        if (places[wish.other] == host) != (wish.why == "together")
    ]
