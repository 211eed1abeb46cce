"""The master's functions to list drills and to run one."""

from __future__ import annotations

import functools
from collections.abc import Collection
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

import kvmha
from kvmha.core import signals
from kvmha.core.allowance import AllowanceLike
from kvmha.core.change import Disruption
from kvmha.core.errors import KvmhaError
from kvmha.core.serialize import to_dict
from kvmha.core.unknown import Unknown
from kvmha.core.values import MILLISECOND
from kvmha.jobs import attendant, gather, lock
from kvmha.jobs.health import validate
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.runner import is_permitted
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import ABORT_MIGRATION, ARRAY_HANG, Drill
from kvmha.observing.facts.aspects import LOCAL, Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.readers.on_node import observe
from kvmha.operations.drills import actions, on_node, preflight, scenarios, store
from kvmha.operations.drills.engine import Run
from kvmha.operations.drills.expectations import Setting
from kvmha.operations.drills.fast_failover import JOURNAL
from kvmha.operations.drills.record import DrillRecord
from kvmha.operations.drills.salt_backend import OverSalt, for_all
from kvmha.operations.vm.migration.moves import NO_LABEL, restarting_vms
from kvmha.stack.corosync.network_marks import PREPARING, READY
from kvmha.stack.migration.offers import Question
from kvmha.stack.migration.on_node import offer
from kvmha.stack.vms.domain.migration_default import needs_label

_WATCHED = LOCAL | {Aspect.FILESYSTEMS, Aspect.SERIAL, Aspect.SBD_DISKS}


def scenarios_of(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return each drill by name, with its purpose, fencing mode and unmet requirements."""
    _, cluster = master.cluster(spec)
    return {
        name: {
            "proves": drill.proves,
            "fencing": drill.fencing,
            "lacks": scenarios.lacking(cluster, drill),
        }
        for name, drill in scenarios.all_of(cluster).items()
    }


def table(drills: dict[str, Any]) -> str:
    """Format the result of ``scenarios_of``: one line for each drill and each unmet requirement."""
    width, lines = max(map(len, drills)), []
    for name, drill in sorted(drills.items()):
        needs = " Needs fencing=off." * (drill["fencing"] == "off")
        lines.append(f"{name:<{width}}  {drill['proves']}{needs}")
        lines += [f"{'':<{width}}  Not possible here: {why}" for why in drill["lacks"]]
    return "\n".join(lines)


def run(
    master: Master,
    name: str,
    *,
    confirm: str = "",
    fencing: str | bool = "",
    test: bool = False,
    silent: float = 0,
    spec: dict[str, Any] | None = None,
    allow: AllowanceLike = "",
    drift: bool = True,
) -> dict[str, Any]:
    """Run the drill ``name``; return its ``record`` (see ``drills.record``) and the file ``path``.

    ``silent`` is the number of seconds that a node has to respond (default: ``deadlines.check``).
    ``allow`` limits the disruption that the drill may cause; ``confirm`` is needed even so. Set
    ``drift`` to False if the caller has already compared the cluster with the pillar.

    If ``test`` is set or the drill is refused, the cluster is not touched. The result then has only
    the keys ``plan`` and ``problems``.
    """
    pillar, cluster = master.cluster(spec)
    drill = scenarios.all_of(cluster).get(name)
    if drill is None:
        known = ", ".join(scenarios.all_of(cluster))
        raise KvmhaError(f"there is no drill '{name}'", hint=f"available drills: {known}")
    user = attendant.current()
    if user.can_be_asked and not (test or confirm):
        shown = run(master, name, fencing=fencing, test=True, silent=silent, spec=spec, allow=allow)
        if shown["problems"]:
            return shown
        confirm = cluster.cluster.name  # to be typed, because a drill may fence hosts
        user.ask("\n".join(shown["plan"]), shown["plan"], Disruption.CLUSTER_STOP, confirm)
    elif user.confirms and not confirm:
        confirm = cluster.cluster.name
    if not test:
        lock.acquire(master, cluster, f"the drill {name}")
    setting = Setting.from_drill(cluster, drill)
    nodes = Nodes.of(master, pillar, cluster)
    if silent:
        nodes = replace(nodes, deadline=float(silent), patience=max(float(silent), nodes.patience))
    compared = {Aspect.COMPARISON} if drift else set()
    snapshot = gather.observe_cluster(nodes, {*_WATCHED, Aspect.SETTINGS, *compared})
    refused = preflight.refusals(
        setting,
        snapshot,
        health=[*preflight.hazards(cluster, snapshot), *validate(master, spec)],
        confirm=cluster.cluster.name if test else confirm,
        fencing="off" if fencing in ("off", False) else "",  # YAML takes a bare off for false
        silent=nodes.patience,
    )
    refused = (
        refused
        or _unsupported_faults(nodes, setting, snapshot)
        or _unlabelled(nodes, setting)
        or unready_hosts(nodes, drill)
    )
    if allow and not refused:
        is_permitted(preflight.disruption(setting, snapshot), allow)
    plan = [] if scenarios.lacking(cluster, drill) else _plan(setting, snapshot)
    if refused or test:
        return {"plan": plan, "problems": refused}
    user.refuse_unseen(plan)
    for line in plan:
        master.progress(line)
    record = _run(nodes, setting)
    path = str(store.folder_of(master.opts["cachedir"]) / f"{record.id}.json")
    return {
        "plan": plan,
        "problems": list(record.problems),
        "record": to_dict(record),
        "path": path,
    }


def unready_hosts(nodes: Nodes, drill: Drill) -> list[str]:
    """Return a problem for each host that is not ready for a fast failover that ``drill`` needs."""
    if not any(step.fast_failover for step in drill.steps):
        return []
    states = nodes.try_each(nodes.minions, on_node.fast_failover_state)
    return [f"{node}: {why}" for node, it in states.items() if (why := _unready(it))]


def _unready(answer: tuple[str, str] | Unknown) -> str:
    """Return why a host with this state and reason is not ready; empty if it is."""
    if isinstance(answer, Unknown):
        return f"cannot check the fast failover: {answer.reason} (hint: salt-run kvmha.status)"
    state, reason = answer
    if state == READY:
        return ""
    if not state:
        return f"the fast failover has not started (hint: salt-run kvmha.deploy; see {JOURNAL})"
    hint = "try again in a minute" if state == PREPARING else f"on the node: {JOURNAL}"
    return f"the fast failover is {state}: {reason} (hint: {hint})"


def _run(nodes: Nodes, setting: Setting) -> DrillRecord:
    master = nodes.master
    record = _new_record(master, setting.spec, setting.drill)
    folder = store.folder_of(master.opts["cachedir"])
    # In a poll, silence is expected, and a longer wait would blur the measured times.
    prompt = replace(nodes, patience=nodes.deadline)
    effects = OverSalt(
        drill=record.id,
        nodes=nodes,
        poll=functools.partial(
            _poll, prompt.within(nodes.deadline + nodes.patience), setting.drill
        ),
        clock=master.world.clock,
        pause=master.world.pause,
        say=master.progress,
        keep=functools.partial(store.write, folder),
    )
    with signals.once(effects.say):
        return Run(setting, effects, record).run()


def _poll(nodes: Nodes, drill: Drill, asked: Collection[str], *, disks_hang: bool) -> Snapshot:
    aspects, began = LOCAL if disks_hang else _WATCHED, nodes.master.world.now()
    if any(step.fault == ABORT_MIGRATION for step in drill.steps):
        aspects |= {Aspect.SCHEDULE}  # a restart that has not begun yet
    answers = nodes.try_until(for_all, asked, observe, aspects, seconds=nodes.deadline)
    return replace(gather.snapshot_of(nodes, answers), time=began)


def _new_record(master: Master, cluster: ClusterSpec, drill: Drill) -> DrillRecord:
    now = datetime.now(timezone.utc)
    derived = timeouts.derive(cluster)
    settings = {
        "token": f"{derived.token // MILLISECOND} ms",
        "consensus": f"{derived.consensus // MILLISECOND} ms",
        "watchdog": f"{derived.watchdog // MILLISECOND} ms",
        "msgwait": f"{derived.msgwait // MILLISECOND} ms",
        "stonith-timeout": f"{derived.stonith_timeout // MILLISECOND} ms",
        "fencing": drill.fencing,
        "no-quorum-policy": Setting.from_drill(cluster, drill).rules.policy,
    }
    return DrillRecord(
        id=f"{drill.name}-{now:%Y%m%dT%H%M%SZ}",
        scenario=drill.name,
        proves=drill.proves,
        cluster=cluster.cluster.name,
        began=f"{now:%Y-%m-%dT%H:%M:%SZ}",
        seconds=0.0,
        verdict="interrupted",
        healed=False,
        versions={"salt": master.salt_version, "kvmha": kvmha.__version__},
        settings=settings,
    )


def _plan(setting: Setting, snapshot: Snapshot) -> list[str]:
    try:
        return preflight.text(setting, snapshot)
    except KvmhaError as error:  # a selector matches nothing; the refusals report that too
        return [str(error)]


def _unlabelled(nodes: Nodes, setting: Setting) -> list[str]:
    """Return the VMs that the drill expects to migrate, but that would restart under SELinux."""
    spec, faults = setting.spec, ("migrate", ABORT_MIGRATION)
    named = (str(step.arguments["vm"]) for step in setting.drill.steps if step.fault in faults)
    moved = {actions.vm_of(text, spec) for text in named} & spec.migrate_by_default
    vms = tuple(
        vm.name for vm in spec.vms if vm.name in moved - spec.tpm_vms and needs_label(spec, vm)
    )
    offers = nodes.try_each(setting.names, offer, Question(vms)) if vms else {}
    return [f"{vm}: {NO_LABEL}, or set migrate: false" for vm in sorted(restarting_vms(offers))]


def _unsupported_faults(nodes: Nodes, setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return the reasons why nodes cannot inject the drill's storage faults.

    The nodes themselves are asked, because the master does not know how their disks are attached.
    """
    problems = []
    for action in (step.action for step in preflight.planned(setting, snapshot)):
        if action and action.fault in (*actions.STORAGE_LOSS, ARRAY_HANG):
            fault, names = (
                (action.fault, [action.node]) if action.node else ("san_hang", setting.names)
            )
            answers = nodes.try_each(names, on_node.check_fault, fault, action.arguments)
            problems += [
                f"{n}: {it.reason}" for n, it in answers.items() if isinstance(it, Unknown)
            ]
    return problems
