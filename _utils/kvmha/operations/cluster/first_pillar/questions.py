"""The questions of ``salt-run kvmha.init``, with their choices and defaults."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace

from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB
from kvmha.operations.cluster.first_pillar import inventory
from kvmha.operations.cluster.first_pillar.desired import Draft, spec_of, validated
from kvmha.operations.cluster.first_pillar.dialogue import NONE, Dialogue, Question
from kvmha.operations.cluster.first_pillar.inventory import SOFTDOG, Hosts, SharedDisk
from kvmha.operations.plans import failover_time
from kvmha.stack.fencing import validate_fast_failover

_MOST_NODES = 32
_FEW_MINIONS = 3  # more than these are probably not all meant
_SBD_SMALLEST = 2 * MIB  # header and 255 slots, with sectors of 4 KiB
_SBD_LARGEST_DEFAULT = 1024 * MIB  # a larger disk is probably meant for data
_STORE_SMALLEST = 512 * MIB  # GFS2 with journals for the most nodes
_FILESYSTEMS = {"ocfs2": "not available after an upgrade to SLES 16", "gfs2": ""}


def ask_minions(
    dialogue: Dialogue, accepted: Collection[str], clusters: Mapping[str, Collection[str]]
) -> list[str]:
    """Return the minions of the new cluster; ``clusters`` are the master's, with their minions."""
    excluded = {
        minion: f"node of {name}" for name, ids in clusters.items() for minion in sorted(ids)
    }
    for minion in accepted:
        if minion == NONE or not inventory.NAME.fullmatch(minion):
            excluded[minion] = "unsupported minion ID"
    free = dict.fromkeys(sorted(set(accepted) - excluded.keys()), "")
    if not free:
        hint = "start salt-minion on each host, then accept its key: salt-key --accept ID"
        raise KvmhaError("no accepted minion is available for a new cluster", hint=hint)
    title = "Which minions become nodes? Separate names or numbers with commas."
    default = ",".join(free) if len(free) <= _FEW_MINIONS else ""
    question = Question("minions", title, default, free, excluded, _MOST_NODES, is_required=True)
    return dialogue.ask(question, lambda *minions: list(minions))


def ask_name(dialogue: Dialogue, taken: Collection[str]) -> str:
    """Return a name for the cluster that both cluster filesystems accept."""

    def accept(name: str) -> str:
        if not re.fullmatch(r"[A-Za-z][A-Za-z0-9_-]{0,14}", name):
            raise KvmhaError("use up to 15 letters, digits, - and _, and start with a letter")
        if name in taken:
            raise KvmhaError(f"this master already has a cluster named {name}")
        return name

    default = "" if "alpha" in taken else "alpha"
    return dialogue.ask(Question("name", "What is the name of the cluster?", default), accept)


def ask_cluster(dialogue: Dialogue, name: str, hosts: Hosts) -> Draft:
    """Return a valid draft; KvmhaError, before any question, if no answers could give one."""
    if obstacles := list(_obstacles(hosts)):
        raise KvmhaError("\n".join(map(str, obstacles)))
    draft = Draft(name, hosts)
    for ask in (_links, _watchdog, _sbd, _disk):
        draft = ask(dialogue, draft)
    for ask in (_filesystem, _mount, _bridge) if draft.disk else ():
        draft = ask(dialogue, draft)
    return validated(_fast_failover(dialogue, validated(draft)))


def notes(draft: Draft) -> Iterator[str]:
    """Yield what to check before the deployment."""
    for minion, host in draft.hosts.items():
        if host.was_node:
            yield f"{minion} has run Pacemaker. To keep that cluster, use salt-run kvmha.adopt."
    if without := [minion for minion, host in draft.hosts.items() if not host.has_kvm]:
        yield f"/dev/kvm is missing on {', '.join(without)}. Enable virtualisation in the firmware."
    for disk in (*draft.sbd, draft.disk):
        if disk and not disk.has_wwid:
            yield f"{disk.path} has no WWID. Make sure that it is the same disk on all hosts."
    if len(draft.sbd) == 2:
        yield "SBD cannot fence if one of two disks fails. Use one disk, or three."
    for network in draft.links:
        if any(address.is_dynamic for address in inventory.networks(draft.hosts)[network].values()):
            yield f"{network} has dynamic addresses. corosync needs static ones."
    if draft.watchdog == SOFTDOG and any(host.watchdogs for host in draft.hosts.values()):
        yield "Only some hosts have a hardware watchdog. Load its driver on the others, too."
    if draft.disk and not inventory.bridges(draft.hosts):
        yield "The hosts have no common bridge. VMs need one to join your network."


def _obstacles(hosts: Hosts) -> Iterator[KvmhaError]:
    if len({host.hostname.lower() for host in hosts.values()}) < len(hosts):
        names = ", ".join(f"{minion} is {host.hostname}" for minion, host in hosts.items())
        yield KvmhaError(f"host names must differ: {names}", hint="hostnamectl set-hostname NAME")
    for minion, host in hosts.items():
        if host.hostname.partition(".")[0] == "localhost":
            yield KvmhaError(f"{minion} has no host name", hint="hostnamectl set-hostname NAME")
    if len({host.corosync for host in hosts.values()}) > 1:
        hint = "install the same operating system release on all hosts"
        yield KvmhaError("the hosts have different major versions of corosync", hint=hint)
    if not inventory.networks(hosts):
        hint = "give each host its own address in one subnet, or write the pillar by hand"
        yield KvmhaError("the hosts have no common network", hint=hint)
    if not inventory.watchdogs(hosts):
        hint = "load the driver of the hardware watchdog, or install a kernel with softdog"
        yield KvmhaError("SBD needs a watchdog on every host", hint=hint)
    usable, excluded = _disks(hosts, _SBD_SMALLEST)
    if len(hosts) < 3 and not usable:
        hint = "map a small LUN to all hosts; for other methods see docs/how-to/fencing.md"
        yield KvmhaError("with fewer than three nodes, SBD needs a blank shared disk", hint=hint)
        yield from (KvmhaError(f"  {path}: {reason}") for path, reason in excluded.items())


def _links(dialogue: Dialogue, draft: Draft) -> Draft:
    choices, drawbacks = {}, {}
    for network, addresses in inventory.networks(draft.hosts).items():
        is_dynamic = any(address.is_dynamic for address in addresses.values())
        is_bridged = any(
            address.interface in draft.hosts[minion].bridges
            for minion, address in addresses.items()
        )
        details = [
            f"{inventory.ip(address)} ({address.interface})" for address in addresses.values()
        ]
        details += ["dynamic addresses"] if is_dynamic else []
        details += ["reachable by VMs on the bridge"] if is_bridged else []
        choices[network] = ", ".join(details)
        drawbacks[network] = (is_dynamic, is_bridged, ":" in network)
    title = "Which networks does corosync use? Choose two for redundancy, if you can."
    question = Question("links", title, min(choices, key=drawbacks.__getitem__), choices, most=8)
    return dialogue.ask(question, lambda *links: validated(replace(draft, links=links)))


def _watchdog(dialogue: Dialogue, draft: Draft) -> Draft:
    choices = inventory.watchdogs(draft.hosts)
    if SOFTDOG in choices:
        choices[SOFTDOG] = "software only: the hosts have no common hardware watchdog"
    question = Question("watchdog", "Which watchdog resets a failed node?", min(choices), choices)
    return dialogue.ask(question, lambda watchdog: replace(draft, watchdog=watchdog))


def _disks(
    hosts: Hosts, smallest: int, sbd: Collection[SharedDisk] = ()
) -> tuple[dict[str, SharedDisk], dict[str, str]]:
    """Return the shared disks that can be chosen, and why the others cannot; both by path."""
    usable, excluded = {}, {}
    for disk in inventory.shared_disks(hosts):
        reason = "chosen for SBD" if disk in sbd else "too small" if disk.size < smallest else ""
        if obstacle := disk.obstacle or reason:
            excluded[disk.path] = str(replace(disk, obstacle=obstacle, unjoined_wwid=""))
        else:
            usable[disk.path] = disk
    return usable, excluded


def _sbd(dialogue: Dialogue, draft: Draft) -> Draft:
    usable, excluded = _disks(draft.hosts, _SBD_SMALLEST)
    choices = {path: str(disk) for path, disk in usable.items()}
    defaults = [path for path, disk in usable.items() if disk.size <= _SBD_LARGEST_DEFAULT]
    if len(draft.hosts) < 3:
        excluded[NONE] = "diskless SBD needs three nodes"
    else:
        choices[NONE] = "diskless SBD"
        defaults.append(NONE)
    title = "Which shared disks does SBD use for fencing? Choose one or three small ones."
    default = next(iter(defaults), "")
    question = Question("sbd", title, default, choices, excluded, most=3, is_required=True)
    return dialogue.ask(
        question, lambda *paths: validated(replace(draft, sbd=[usable[path] for path in paths]))
    )


def _disk(dialogue: Dialogue, draft: Draft) -> Draft:
    usable, excluded = _disks(draft.hosts, _STORE_SMALLEST, draft.sbd)
    choices = {path: str(disk) for path, disk in usable.items()} | {NONE: "add storage later"}
    title = "Which shared disk stores the VMs? The first deployment formats it."
    question = Question("disk", title, [NONE, *usable][-1], choices, excluded, is_required=True)
    return dialogue.ask(question, lambda path="": replace(draft, disk=usable.get(path)))


def _filesystem(dialogue: Dialogue, draft: Draft) -> Draft:
    kinds = inventory.common([*(host.filesystems for host in draft.hosts.values()), _FILESYSTEMS])
    if not kinds:
        raise KvmhaError("the hosts have no common cluster filesystem", hint="specify disk=none")
    choices = {kind: _FILESYSTEMS[kind] for kind in kinds}
    question = Question("filesystem", "Which cluster filesystem does it get?", kinds[0], choices)
    return dialogue.ask(question, lambda kind: validated(replace(draft, filesystem=kind)))


def _mount(dialogue: Dialogue, draft: Draft) -> Draft:
    def accept(mount: str) -> Draft:
        if not re.fullmatch(r"/[\w./-]*", mount, re.ASCII):
            raise KvmhaError("expected an absolute path without spaces or special characters")
        return validated(replace(draft, mount=mount))

    return dialogue.ask(Question("mount", "Where do the nodes mount it?", draft.mount), accept)


def _fast_failover(dialogue: Dialogue, draft: Draft) -> Draft:
    spec = spec_of(draft)
    offer = failover_time.offer(spec) if validate_fast_failover.fits(spec) else ""
    if not (offer or dialogue.arguments.get("failover")):
        return draft
    choices = {"normal": "fencing by SBD"} | ({"fast": offer} if offer else {})
    excluded = {} if offer else {"fast": "it needs SBD disks, and the VMs on a multipath LUN"}
    title = "How fast do the VMs of a dead host start elsewhere?"
    offered = replace(draft, fast_failover_offer=offer)
    return dialogue.ask(
        Question("failover", title, "normal", choices, excluded),
        lambda answer: replace(offered, fast_failover=answer == "fast"),
    )


def _bridge(dialogue: Dialogue, draft: Draft) -> Draft:
    bridges = [*inventory.bridges(draft.hosts), NONE]
    if bridges == [NONE] and not dialogue.arguments.get("bridge"):
        return draft
    title = "Which bridge does the example VM use?"
    question = Question("bridge", title, bridges[0], dict.fromkeys(bridges, ""))
    return dialogue.ask(question, lambda bridge="": replace(draft, bridge=bridge))
