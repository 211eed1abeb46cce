"""The verdict on a VM that may be adopted, from the answers of all nodes."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import field, replace
from functools import cached_property
from typing import Any

from kvmha.core.errors import InvalidInput, KvmhaError, texts
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.written import yaml_line
from kvmha.model.storage import Filesystem, Storage
from kvmha.operations.vm.adoption import desired, obstacles
from kvmha.operations.vm.adoption.copies import switched
from kvmha.operations.vm.adoption.desired import Case, Observed, Reach
from kvmha.stack.migration import shortages
from kvmha.stack.migration.offers import Offer
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.needs import Needs, needs
from kvmha.stack.vms.domain.pillar_entry import PathFacts, list_parts, with_vm


@immutable
class Candidate:
    """The VM ``name`` of ``host``, as each node has ``observed`` it."""

    name: str
    host: str
    observed: Mapping[str, Observed]
    reach: Mapping[str, Reach] = field(default_factory=dict)
    offers: Mapping[str, Offer] = field(default_factory=dict)

    @property
    def here(self) -> Observed:
        """The view of its host."""
        return self.observed[self.host]

    @cached_property
    def root(self) -> domain.Element:
        """The domain of its next start, once its disks are copied."""
        placed = next(iter(self.here.placed.values()), "")
        text = self.here.xml if self.here.persistent or not placed else placed
        where = f"the domain {self.name} on {self.host}"
        return switched(domain.parse(text, where=where), self.here.copies)

    @property
    def needs(self) -> Needs:
        """Its needs, less those that ``reach`` covers and the folders that the adoption makes."""
        whole, parts = needs(self.root), {part.path for part in list_parts(self.root)}
        things = {**whole.things, "disks": (), "programs": ()}
        things["files"] = tuple(it for it in things["files"] if it not in parts)
        things["folders"] = tuple(
            it for it in things["folders"] if not it.endswith(f"/{self.name}")
        )
        return replace(whole, things=things)


@immutable
class Refusal:
    """The ``obstacles``. Some are solved in the pillar, with the VM's ``entry`` if it has one."""

    obstacles: list[str]
    entry: str = ""


def judge(
    document: Mapping[str, Any],
    spec: ClusterSpec,
    it: Candidate,
    *,
    live: bool,
    writes_entry: bool = False,
) -> Case | Refusal:
    """Return the adoption, or all its obstacles. Unless kvmha ``writes_entry``, the user does."""
    here, root = it.here, it.root
    made = {copy.new: PathFacts(there=True, size=copy.size) for copy in here.copies}
    reach = {node: replace(own, paths={**own.paths, **made}) for node, own in it.reach.items()}
    paths = reach[it.host].paths
    avoided = {node for vm in spec.vms if vm.name == it.name for node in vm.avoid}
    reach = {node: own for node, own in reach.items() if node not in avoided}
    item = _entry(document, spec, it, paths)
    whole, is_known = with_vm(document, item)
    reasons = list(obstacles.of_domain(it.name, it.observed, it.host, live=live))
    is_adopted = here.resource == "managed" and not here.persistent
    if not is_adopted:
        reasons += [*obstacles.of_parts(spec, root, reach), *_shortages(it, avoided)]
        if document.get("unmanaged") == "remove" and not (is_known or writes_entry):
            reasons.append(
                "the VM is not in the pillar, which sets unmanaged: remove, so the next deployment "
                "would remove it (hint: add the preview's entry to vms first)"
            )
    # A deployment may have added its resource. A shutdown would then be a failure to Pacemaker.
    live = (live or here.resource == "managed") and here.runs
    try:
        bigger = load(whole)
        vm = domain_desired.find(bigger, it.name)
        notes = [] if is_adopted else [*desired.notes(bigger, vm, root, live=live), *_warnings(it)]
        reasons += [] if is_adopted or reasons else obstacles.of_entry(bigger, vm, root, paths)
    except InvalidInput as error:
        invalid = [f"its entry would be invalid: {text}" for text in texts(error.problems)]
        return Refusal(reasons or invalid)
    except KvmhaError as error:
        return Refusal(reasons or [str(error)])
    entry = f"for the pillar, under vms: {yaml_line(item)}"
    if reasons:
        return Refusal(reasons, entry)
    if not (is_adopted and is_known):
        notes.append(f"its entry under vms: {yaml_line(item)}" if writes_entry else entry)
    todo = desired.plan(bigger, vm, it.host, here, notes, live=live)
    return Case(vm, it.host, live, todo, item)


def _entry(
    document: Mapping[str, Any], spec: ClusterSpec, it: Candidate, paths: Mapping[str, PathFacts]
) -> dict[str, Any]:
    item = desired.entry(replace(spec, storage=_home(spec, it)), it.root, it.host, paths)
    with suppress(KvmhaError):  # the verdict reports an invalid entry
        bigger = load(with_vm(document, item)[0])
        vm = domain_desired.find(bigger, it.name)
        if desired.differs_from_defaults(bigger, vm, it.root):
            return item | {"domain": {**item.get("domain", {}), "whole": True}}
    return item


def _home(spec: ClusterSpec, it: Candidate) -> Storage:
    """Return the storage with the filesystem first on which the VM has files of its own."""
    paths = [part.path for part in list_parts(it.root)]

    def rank(filesystem: Filesystem) -> tuple[bool, ...]:
        folder = f"{filesystem.mount}/{it.name}/"
        return (
            filesystem.name in it.here.placed,
            any(copy.new.startswith(folder) for copy in it.here.copies),
            any(path.startswith(folder) for path in paths),
        )

    ranked = sorted(spec.storage.filesystems, key=rank, reverse=True)
    return replace(spec.storage, filesystems=tuple(ranked))


def _shortages(it: Candidate, avoided: set[str]) -> Iterator[str]:
    nodes = defaultdict(list)
    for node, offer in it.offers.items():
        if node not in avoided:
            fit = offer.fits[it.name]
            lacking = [text for _, _, text in shortages.missing(fit)]
            for text in (*lacking, *shortages.cpu_at_start(fit, offer, it.offers.values())):
                nodes[text].append(node)
    return (f"{', '.join(names)}: {text}" for text, names in nodes.items())


def _warnings(it: Candidate) -> Iterator[str]:
    """Equal names do not prove that each host has the same folder or port."""
    yield from it.here.warnings
    for path in it.root.xpath(
        "devices/filesystem/source/@dir | devices/*[@type='dev']/source/@path"
    ):
        yield f"{it.name} uses {path} of its host, which must be the same on every node"
