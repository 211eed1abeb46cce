"""The master's side of drills: which there are, and running one against the nodes."""

from __future__ import annotations

import functools
import time
from collections.abc import Collection, Iterator
from datetime import datetime, timezone
from itertools import takewhile
from typing import Any

import kvmha
from kvmha.core import signals
from kvmha.core.errors import KvmhaError, texts
from kvmha.core.serialize import from_dict, to_dict
from kvmha.core.wait import pause
from kvmha.drills import actions, preflight, readiness, scenarios
from kvmha.drills import system_records as drill_records
from kvmha.drills.engine import Run
from kvmha.drills.expectations import Setting
from kvmha.drills.record import Record
from kvmha.drills.schema import ARRAY_HANG, Drill
from kvmha.drills.system_salt import OverSalt
from kvmha.health import answers, system_gather
from kvmha.health.snapshot import Snapshot
from kvmha.jobs import system_lock as lock
from kvmha.jobs.system_health import validate
from kvmha.salt_adapter.call_minions import Answers, call_minions, call_minions_fast
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec
from kvmha.status.system_master import observe


def scenarios_of(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return each scenario: what it ``proves``, and why this cluster ``lacks`` what it needs."""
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
    """Return the answer of ``scenarios_of`` with one line for each drill, and for each obstacle."""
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
    silent: float = system_gather.SILENT,
    spec: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Run the drill ``name``; return ``record`` (see ``kvmha.drills.record``), its ``path``.

    A node that says nothing for ``silent`` seconds is taken for away: more than the default on
    hosts that are slow to answer. With ``test``, and with anything that speaks against it,
    nothing is touched: ``plan`` and ``problems`` say why.
    """
    pillar, cluster = master.cluster(spec)
    drill = scenarios.all_of(cluster).get(name)
    if drill is None:
        known = ", ".join(scenarios.all_of(cluster))
        raise KvmhaError(f"there is no drill '{name}'", hint=f"available drills: {known}")
    if not test:
        lock.acquire(master, cluster, f"the drill {name}")
    setting = Setting.from_drill(cluster, drill)
    snapshot = _observe(master, spec, silent, drift=True, awaits_members=True)
    refused = preflight.refusals(
        setting,
        snapshot,
        health=_health(master, cluster, spec, pillar),
        confirm=cluster.cluster.name if test else confirm,
        fencing="off" if fencing in ("off", False) else "",  # YAML takes a bare off for false
        silent=silent,
    )
    refused = refused or _impossible(master, setting, snapshot, pillar)
    plan = [] if scenarios.lacking(cluster, drill) else _plan(setting, snapshot)
    if refused or test:
        return {"plan": plan, "problems": refused}
    for line in plan:
        master.progress(line)
    record = _run(master, setting, spec, silent, pillar)
    path = str(drill_records.folder_of(master.opts["cachedir"]) / f"{record.id}.json")
    return {
        "plan": plan,
        "problems": list(record.problems),
        "record": to_dict(record),
        "path": path,
    }


def _run(
    master: Master, setting: Setting, spec: dict[str, Any] | None, silent: float, pillar: str
) -> Record:
    cluster = setting.spec
    record = _begun(master, cluster, setting.drill)
    folder = drill_records.folder_of(master.opts["cachedir"])

    def call(function: str, kwargs: dict[str, Any], nodes: Collection[str]) -> Answers:
        # After so long Salt asks whether a node is at work; then it is waited for, or not.
        cmd = functools.partial(master.cmd, gather_job_timeout=int(silent))
        return call_minions(cmd, cluster, function, kwargs, timeout=silent, nodes=nodes)

    def call_within(function: str, kwargs: dict[str, Any], seconds: float) -> Answers:
        end = time.monotonic() + seconds

        def publish(*job: Any) -> Iterator[Any]:
            return takewhile(lambda _: time.monotonic() < end, master.publish(*job))

        return call_minions_fast(
            publish, cluster, function, kwargs, silent=seconds, clock=time.monotonic
        )

    effects = OverSalt(
        drill=record.id,
        names=[node.name for node in cluster.nodes],
        cluster=cluster.cluster.name,
        call=call,
        call_within=call_within,
        observe=functools.partial(_observe, master, spec, silent),
        clock=time.monotonic,
        pause=pause,
        say=master.progress,
        keep=functools.partial(drill_records.write, folder),
        pillar=pillar,
    )
    with signals.once(effects.say):
        return Run(setting, effects, record).run()


def _begun(master: Master, cluster: ClusterSpec, drill: Drill) -> Record:
    now = datetime.now(timezone.utc)
    derived = timeouts.derive(cluster)
    settings = {
        "token": f"{derived.token} ms",
        "consensus": f"{derived.consensus} ms",
        "watchdog": f"{derived.watchdog} ms",
        "msgwait": f"{derived.msgwait} ms",
        "stonith-timeout": f"{derived.stonith_timeout} ms",
        "fencing": drill.fencing,
        "no-quorum-policy": Setting.from_drill(cluster, drill).rules.policy,
    }
    return Record(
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
    except KvmhaError as error:  # a step that names nobody: among the refusals, too
        return [str(error)]


def _impossible(master: Master, setting: Setting, snapshot: Snapshot, pillar: str) -> list[str]:
    """Return why nodes cannot make the storage faults of the drill: only they know their disks."""
    problems, timeout = [], setting.spec.deadlines.answer / 1000
    for action in (step.action for step in preflight.planned(setting, snapshot)):
        if action and action.fault in (*actions.STORAGE_LOSS, ARRAY_HANG):
            fault, nodes = (action.fault, [action.node]) if action.node else ("san_hang", [])
            kwargs = {"drill": setting.drill.name, "fault": fault, "spec": pillar, "test": True}
            returned = call_minions(
                master.cmd,
                setting.spec,
                "kvmha_fault.inject",
                {**action.arguments, **kwargs},
                timeout=timeout,
                nodes=nodes,
            )
            problems += texts([*answers.silent(returned), *answers.broken(returned)])
    return problems


def _health(
    master: Master, cluster: ClusterSpec, spec: dict[str, Any] | None, pillar: str
) -> list[str]:
    """Return what is not as a validated cluster has it, and what is in force that must not be."""
    timeout = cluster.deadlines.answer / 1000
    kwargs = {"spec": pillar}
    returned = call_minions(master.cmd, cluster, "kvmha_observe.readiness", kwargs, timeout=timeout)
    known = answers.readable(returned, functools.partial(readiness.problems, cluster))
    return [*readiness.problems(cluster, known), *validate(master, spec)]


def _observe(
    master: Master, spec: dict[str, Any] | None, silent: float, **options: Any
) -> Snapshot:
    return from_dict(Snapshot, observe(master, spec, silent=silent, **options))
