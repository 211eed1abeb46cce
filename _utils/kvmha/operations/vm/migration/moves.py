"""Can a VM come to a node? Judged for all nodes in the matrix, and for the moves of a job.

Only the moves that the scheduler predicts for a job can refuse it. A check of all VMs on all nodes
would also refuse work that moves nothing, such as the deployment that fixes the obstacle.
"""

from __future__ import annotations

import functools
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace

from kvmha.core.errors import Problem
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Disruption, Plan
from kvmha.core.printable import some
from kvmha.core.printable import table as aligned
from kvmha.core.unknown import Unknown
from kvmha.core.values import canonical
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.decisions import Move
from kvmha.stack.migration import shortages
from kvmha.stack.migration.offers import ABSENT, Fit, Offer, Offers, Running, known
from kvmha.stack.resources.rules.objects import Objects
from kvmha.stack.vms.actions.firmware.desired import HOW_TO

Reasons = list[str]
Matrix = dict[str, dict[str, Reasons]]

_MANY = 10  # VMs
NO_LABEL = "no live migration without a static SELinux label; see docs/how-to/selinux.md"
_TPM_RESTARTS = f"no live migration with this TPM; see {HOW_TO}#migrate-a-tpm-live"
_NO_TPM = "(hint: update the hosts, or set migrate: false)"


def moves(plan: Plan, snapshot: Snapshot) -> list[Move]:
    """Return the VMs that ``plan`` takes from one node to another."""
    stops = (change for change in plan.changes if change.disruption > Disruption.RELOAD)
    restarted = {name for change in stops for name in change.hits}
    return [
        Move(vm, resource, before[0], after[0], vm_name_of(resource) not in restarted)
        for resource, (before, after) in plan.placement.items()
        if (vm := snapshot.vm_of(resource)) and len(before) == len(after) == 1
    ]


def check(spec: ClusterSpec, offers: Offers) -> list[Problem]:
    """Return a problem for each VM and node that would break it: the reason and a next step."""
    problems = shortages.unanswered(offers)
    for name, row in matrix(spec, offers).items():
        for node, reasons in row.items():
            problems += [Problem(f"{name} on {node}", reason) for reason in reasons]
    return problems


def check_moves(
    spec: ClusterSpec,
    offers: Offers,
    planned: Iterable[Move],
    parked: Collection[str] = (),
) -> list[Problem]:
    """Return the obstacles to the ``planned`` moves, and no others.

    Nodes that are ``parked`` get their storage only with the move. An adopted VM that restarts is
    not judged: other resources may bring what it needs.
    """
    judge, problems = _Judge(spec, known(offers), parked), shortages.unanswered(offers)
    vms, restarting = {vm.name: vm for vm in spec.vms}, restarting_vms(offers)
    for move in planned:
        if move.target not in judge.offers or judge.host_of(move.vm) == move.target:
            continue
        if move.is_live and move.vm not in restarting and (host := judge.host_of(move.vm)):
            fit = judge.offers[host].running[move.vm].fit
            reasons = [*judge.live(move.vm, move.resource, move.target, after_jobs=move.after_jobs)]
            reasons += judge.unreachable([move.source], move.target)
        elif move.vm in vms:
            fit = judge.offers[move.target].starts[move.vm].fit
            reasons = list(judge.start(vms[move.vm], move.target))
        else:
            continue
        judge.taken[move.target].update(fit.needs.huge_pages)
        problems += [Problem(f"{move.vm} on {move.target}", reason) for reason in reasons]
    return problems


def failing_starts(
    spec: ClusterSpec,
    offers: Offers,
    targets: Mapping[str, Collection[str]],
    parked: Collection[str] = (),
) -> dict[str, dict[str, str]]:
    """Return VM -> node -> obstacle, for the VMs known to start on none of their ``targets``."""
    complete = {node: it for node, it in known(offers).items() if {*targets} <= {*it.starts}}
    judge = _Judge(spec, complete, parked)
    rows = {
        vm.name: {node: judge.known_obstacle(vm, node) for node in targets[vm.name]}
        for vm in spec.vms
        if vm.name in targets
    }
    return {name: row for name, row in rows.items() if all(row.values())}


def matrix(spec: ClusterSpec, offers: Offers) -> Matrix:
    """Return VM -> node -> the obstacles there; none where it may come.

    Nodes that a VM avoids are left out, as are those that did not answer, and VMs that do not
    migrate and can start everywhere.
    """
    judge, restarting, rows = _Judge(spec, known(offers)), restarting_vms(offers), {}
    for vm in (replace(vm, migrate=False) if vm.name in restarting else vm for vm in spec.vms):
        row = {node: judge.anyhow(vm, node) for node in judge.offers if node not in vm.avoid}
        if vm.migrate or any(row.values()):
            rows[vm.name] = row
    return rows


def table(spec: ClusterSpec, offers: Offers, *, is_brief: bool = False) -> list[str]:
    """Return the matrix as lines; of many VMs, one that ``is_brief`` lists those with a NO."""
    rows, restarting = matrix(spec, offers), restarting_vms(offers)
    causes = {NO_LABEL: restarting - spec.tpm_vms, _TPM_RESTARTS: restarting & spec.tpm_vms}
    notes = [f"{some(sorted(vms), _MANY)}: {cause}" for cause, vms in causes.items() if vms]
    if not rows:
        subject = "no VM of this deployment" if is_brief else "no VM"  # it may be of a few VMs
        return notes or [f"{subject} uses live migration (vms[].migrate)"]
    nodes = [node.name for node in spec.nodes]
    cells = [["vm", *nodes]]
    lists_all = not is_brief or len(rows) <= _MANY
    shown = {name: row for name, row in rows.items() if lists_all or any(row.values())}
    for name, row in shown.items():
        runs = {node: _runs(name, offer) for node, offer in known(offers).items()}
        cells.append([name, *(_cell(node, row, runs) for node in nodes)])
    lines = aligned(cells) if shown else []
    if rest := len(rows) - len(shown):
        lines.append(f"no obstacle for {rest} of {len(rows)} VMs (salt-run kvmha.migration_matrix)")
    return lines + notes


def restarting_vms(offers: Offers) -> set[str]:
    """Return the VMs that would migrate by default, but for their TPM or dynamic SELinux label."""
    return {name for offer in known(offers).values() for name in offer.restarting}


def _cell(node: str, row: Mapping[str, Reasons], runs: Mapping[str, bool]) -> str:
    if node not in row:
        return "?" if node not in runs else "avoids"
    if row[node]:
        return "NO"
    return "runs" if runs[node] else "ok"


def _runs(name: str, offer: Offer) -> bool:
    return name in offer.running or name in offer.active


@dataclass
class _Judge:
    """``taken`` are the huge pages of each node that earlier moves of a job will use."""

    spec: ClusterSpec
    offers: Mapping[str, Offer]
    parked: Collection[str] = ()
    taken: dict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))

    @functools.cached_property
    def _objects(self) -> Objects:
        return Objects(self.spec)

    def host_of(self, name: str) -> str:
        return next((node for node, offer in self.offers.items() if name in offer.running), "")

    def anyhow(self, vm: Vm, node: str) -> Reasons:
        """Return why ``vm`` could not start on ``node``, or not come there live from anywhere."""
        reasons, fit = list(self.start(vm, node)), self.offers[node].starts[vm.name].fit
        if not vm.migrate:
            return reasons
        if (host := self.host_of(vm.name)) and host != node:
            reasons += self.live(vm.name, vm.resource, node)
        elif not host:
            reasons += _tpm(fit)
            reasons += shortages.memory(fit.needs, node, self.offers[node])
            reasons += [
                f"cannot migrate from {other}: {reason}"
                for other, offer in self.offers.items()
                if other not in vm.avoid
                for reason in _tpm_owner(offer.starts[vm.name].fit, fit)
            ]
        reasons += self.unreachable([other for other in self.offers if other not in vm.avoid], node)
        return list(dict.fromkeys(reasons))

    def known_obstacle(self, vm: Vm, node: str) -> str:
        """Return the first reason of ``start``; nothing if ``node`` could not tell."""
        if node not in self.offers:
            return ""
        fit = self.offers[node].starts[vm.name].fit
        lacks_cpus = fit.needs.cpu.mode and isinstance(
            self.offers[node].cpu_for(fit.needs), Unknown
        )
        return "" if fit.unknown is not None or lacks_cpus else next(self.start(vm, node), "")

    def start(self, vm: Vm, node: str) -> Iterator[str]:
        """Yield why ``vm`` could not start on ``node`` with the XML in its folder."""
        starts = [offer.starts[vm.name] for offer in self.offers.values()]
        start = self.offers[node].starts[vm.name]
        fit = start.fit
        has_storage = node not in self.parked and not self._storage_follows(vm)
        is_made = any(not other.xml_fault for other in starts)
        if start.xml_fault not in ("", ABSENT):
            yield f"cannot read the domain XML: {start.xml_fault}"
        elif start.xml_fault and has_storage and is_made:
            hint = "check with crm_mon -1r that the filesystem is mounted"
            yield f"the domain XML is missing (hint: {hint})"
        for kind, name, text in shortages.missing(fit, self._later(vm.resource, has_storage)):
            is_anywhere = any(other.fit.has(kind, name) for other in starts)
            if is_made or is_anywhere or kind not in shortages.MADE_LATER:
                yield text
        if start.refusal and all(fit.found.get("machines", {}).values()):  # else said above
            yield shortages.refused(start.refusal)
        yield from shortages.cpu_at_start(fit, self.offers[node], self.offers.values())
        if not _runs(vm.name, self.offers[node]):
            yield from shortages.huge_pages(fit.needs, self.offers[node], self.taken[node])

    def live(self, name: str, resource: str, node: str, after_jobs: bool = False) -> Iterator[str]:
        """Yield why the running domain ``name`` could not migrate to ``node``."""
        host, target = self.host_of(name), self.offers[node]
        source = self.offers[host]
        domain = source.running[name]
        if (fit := target.arrival(name, domain)) is None:
            yield "it has changed during the check (hint: repeat the command)"
            return
        options = self._parameter(resource, "migrate_options")
        later = self._later(resource, node not in self.parked)
        later += ["disks"] if "--copy-storage" in options else []
        yield from (text for _, _, text in shortages.missing(fit, later))
        yield from shortages.memory(fit.needs, node, target)
        yield from shortages.huge_pages(fit.needs, target, self.taken[node])
        reasons = [
            *_kept_on_host(domain, options, after_jobs),
            *_tpm(domain.fit, fit),
            *_tpm_owner(domain.fit, fit),
            *shortages.cpu_of_running(fit, source, target),
        ]
        if source.uuid and source.uuid == target.uuid:
            hint = "set host_uuid in libvirtd.conf or virtqemud.conf, and restart that daemon"
            reasons.append(f"both hosts have the UUID {source.uuid} (hint: {hint})")
        yield from (f"cannot migrate from {host}: {reason}" for reason in reasons)

    def unreachable(self, sources: Iterable[str], node: str) -> Iterator[str]:
        """Yield why ``sources`` cannot send a VM to ``node``."""
        for source in sources:
            if source not in self.offers:
                continue
            if reason := self.offers[source].peers.get(node) or self._distrust(source, node):
                yield f"cannot migrate from {source}: {reason}"

    def _distrust(self, source: str, node: str) -> str:
        """Return why the TLS handshake of a migration would fail."""
        sender, receiver = self.offers[source].tls, self.offers[node].tls
        if not sender or not receiver or node not in sender.targets:
            return ""
        for name, own, other in ((source, sender, receiver), (node, receiver, sender)):
            if not other.accepts(own):
                problem = "is not trusted yet" if own.own else "is missing or damaged"
                return f"the certificate of {name} {problem} (hint: run salt-run kvmha.deploy)"
        return ""

    def _later(self, resource: str, has_storage: bool) -> list[str]:
        """Return the kinds of things that a node gets only when ``resource`` comes."""
        starts = canonical(self._parameter(resource, "start_resources")) in ("true", "1")
        return [
            *(() if has_storage else shortages.ON_STORAGE),
            *(shortages.STARTED_BY_AGENT if starts else ()),
        ]

    def _storage_follows(self, vm: Vm) -> bool:
        """Return True if Pacemaker may mount or activate storage for ``vm`` on its host alone."""
        filesystems = (self.spec.filesystem_of(vm), *self.spec.filesystems_of_disks(vm))
        return not self.spec.migrates(vm) and (
            any(item and not item.is_shared for item in filesystems)
            or any(disk.volume for disk in vm.disks)
            or bool(self.spec.cib.constraints)
        )

    def _parameter(self, resource: str, name: str) -> str:
        placed = self._objects.resources.get(resource)
        return (self._objects.parameter(placed.resource, name) or "") if placed else ""


def _kept_on_host(domain: Running, options: str, after_jobs: bool) -> Iterator[str]:
    yield from domain.blockers
    yield from () if after_jobs else domain.jobs
    if "--unsafe" not in options and "--copy-storage" not in options:
        for disk in domain.local_disks:
            yield f"disk {disk} is not on shared storage (hint: move it, or set migrate: false)"


def _tpm(*fits: Fit) -> list[str]:
    return [f"{fit.tpm.obstacle} {_NO_TPM}" for fit in fits if fit.tpm and fit.tpm.obstacle][:1]


def _tpm_owner(source: Fit, target: Fit) -> Iterator[str]:
    """libvirt gives shared TPM state to swtpm's user at a start, but not in a migration."""
    there, here = (fit.tpm.user_id if fit.tpm else None for fit in (source, target))
    if source.tpm and source.tpm.is_shared and None not in (there, here) and there != here:
        yield (
            f"swtpm has the user id {there} there and {here} here, so it cannot open the TPM "
            f"(hint: make the ids equal, or set migrate: false; see {HOW_TO}#migrate-a-tpm-live)"
        )
