"""The Salt functions of earlier releases, each with its arguments and its adapter."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from typing import Any

from kvmha.compat import on_master, on_node
from kvmha.core.errors import KvmhaError
from kvmha.jobs import health
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import guard
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.operations.cluster.key import on_master as cluster_key
from kvmha.operations.cluster.status import on_master as status
from kvmha.operations.cluster.watch.on_master import follow
from kvmha.operations.deployment.system_survey import pillar_problems
from kvmha.operations.drills import on_master as drills
from kvmha.operations.vm.migration import on_master as migration

_Globals = Mapping[str, Any]  # of a Salt module: ``__salt__``, ``__opts__``, ``__pillar__``
_Adapter = Callable[..., Any]  # takes those, and the caller's arguments by name


def _alias(present: str) -> _Adapter:
    return lambda salt, **given: salt["__salt__"][present](**given)


def _on_master(function: Callable[..., Any], plan: Callable[..., Any] | None = None) -> _Adapter:
    """Call ``function`` with a master whose document is ``spec``; in test mode, ``plan``."""

    def call(salt: _Globals, spec: Any = None, **given: Any) -> Any:
        pillar = salt["__pillar__"]
        if spec is not None:
            pillar = {**pillar, "kvmha": spec, DOCUMENT: spec}
        here = Master(salt["__opts__"], pillar)
        if plan and here.opts.get("test"):
            return plan(here, **{key: given[key] for key in given.keys() - {"expect", "confirm"}})
        return function(here, **given)

    return call


def _refused(present: str) -> _Adapter:
    """Who may call ``kvmha_view.*`` is only to look, so those of them that act stay refused."""

    def refuse(_salt: _Globals, **_given: Any) -> None:
        raise KvmhaError(f"this function was renamed to {present}")

    return refuse


# Salt passes arguments by these names and in this order. With = they may be left out.
FUNCTIONS: dict[str, tuple[str, _Adapter]] = {
    "kvmha_adopt.apply": (
        "spec vm node= live= confirm= expect=",
        _on_master(on_master.adoption_apply, on_master.adoption_plan),
    ),
    "kvmha_adopt.look": ("vm spec=", _alias("kvmha_adopt.observe")),
    "kvmha_adopt.manage": ("vm confirm= test=", _alias("kvmha_adopt.manage_resource")),
    "kvmha_adopt.pending": ("vm spec=", _alias("kvmha_adopt.other_changes")),
    "kvmha_adopt.place": ("vm item= spec= confirm= test=", on_node.place),
    "kvmha_adopt.plan": ("spec vm node= live=", _on_master(on_master.adoption_plan)),
    "kvmha_adopt.reach": ("paths bridges networks", _alias("kvmha_adopt.list_reachable")),
    "kvmha_adopt.release": ("vm confirm= test=", _alias("kvmha_adopt.undefine")),
    "kvmha_drill.run": ("name confirm= fencing= test= silent= spec=", _on_master(drills.run)),
    "kvmha_drill.scenarios_of": ("spec=", _on_master(drills.scenarios_of)),
    "kvmha_master.authkey_apply": ("spec expect=", _on_master(cluster_key.apply, cluster_key.plan)),
    "kvmha_master.authkey_plan": ("spec", _on_master(cluster_key.plan)),
    "kvmha_master.failover_apply": (
        "spec expect=",
        _on_master(on_master.failover_apply, on_master.failover_plan),
    ),
    "kvmha_master.failover_plan": ("spec", _on_master(on_master.failover_plan)),
    "kvmha_master.gate": ("spec name", _on_master(on_master.gate)),
    "kvmha_master.gate_facts": ("spec name", _on_master(health.gate_facts)),
    "kvmha_master.places_text": ("spec", _on_master(on_master.places_text)),
    "kvmha_master.preflight": ("spec", _on_master(on_master.preflight)),
    "kvmha_master.problems": ("spec", _on_master(pillar_problems)),
    "kvmha_master.progress": ("text jid=", on_master.progress),
    "kvmha_master.validate": ("spec", _on_master(health.validate)),
    "kvmha_migration.keys_apply": ("spec expect=", _on_master(migration.apply, migration.plan)),
    "kvmha_migration.keys_plan": ("spec", _on_master(migration.plan)),
    "kvmha_migration.matrix": ("spec", _on_master(migration.matrix)),
    "kvmha_orders.arm": ("seconds confirm= test=", _alias("kvmha_drill_cluster.arm")),
    "kvmha_orders.disarm": ("confirm= test=", _alias("kvmha_drill_cluster.disarm")),
    "kvmha_orders.fencing_off": ("confirm= test=", _alias("kvmha_drill_cluster.disable_fencing")),
    "kvmha_orders.forget": ("resources confirm= test=", _alias("kvmha_drill_cluster.cleanup")),
    "kvmha_orders.move": ("vm node confirm= test=", _alias("kvmha_drill_cluster.move")),
    "kvmha_orders.resume": ("confirm= test=", _alias("kvmha_drill_cluster.enable_fencing")),
    "kvmha_orders.stop_all": ("confirm= test=", _alias("kvmha_drill_cluster.stop_all")),
    "kvmha_orders.unmove": ("vms confirm= test=", _alias("kvmha_drill_cluster.clear")),
    "kvmha_status.explain": ("vm spec= silent=", _on_master(status.explain)),
    "kvmha_status.look": ("spec= silent= light= drift= **options", _on_master(on_master.look)),
    "kvmha_status.status": ("spec= silent= drift=", _on_master(status.status)),
    "kvmha_view.drill": ("*args **kwargs", _refused("kvmha_drill_cluster.prove_failover")),
    "kvmha_view.explain": ("spec= vm= always=", _alias("kvmha_observe.explain")),
    "kvmha_view.look": ("spec= light= drift= seconds=", _alias("kvmha_observe.node")),
    "kvmha_view.observe": ("spec= aspects= mark= *args **kwargs", on_node.observe),
    "kvmha_view.preflight": ("spec=", on_node.preflight),
    "kvmha_view.proof_write": (
        "*args **kwargs",
        _refused("kvmha_drill_cluster.write_failover_result"),
    ),
    "kvmha_view.readiness": ("spec=", _alias("kvmha_observe.readiness")),
    "kvmha_view.versions": ("", _alias("kvmha_observe.versions")),
    "kvmha_watch.follow": ("spec= interval= count= silent= light=", _on_master(follow)),
}


def former_functions(salt: _Globals) -> dict[str, Callable[..., Any]]:
    """Return the former functions of the Salt module whose globals are ``salt``."""
    prefix = f"{salt['__virtualname__']}."
    return {
        name.removeprefix(prefix): _function(name, _signature(arguments), adapter, salt)
        for name, (arguments, adapter) in FUNCTIONS.items()
        if name.startswith(prefix)
    }


def _function(
    name: str, signature: inspect.Signature, adapter: _Adapter, salt: _Globals
) -> Callable[..., Any]:
    def run(**given: Any) -> Any:
        own = {key: value for key, value in given.items() if not key.startswith("__")}
        return adapter(salt, **own)

    run.__signature__ = signature  # type: ignore[attr-defined]
    run.__name__ = name.partition(".")[2]
    run.__doc__ = "Kept for programs that were written for an earlier release."
    if name.startswith("kvmha_status."):
        run.__doc__ += " Changes nothing."
    run.__module__ = salt["__name__"]  # Salt leaves out what a module has imported
    if adapter is on_master.progress:  # the guard would refuse a text that begins with a hyphen
        return functools.wraps(run)(lambda text, jid="": run(text=text, jid=jid))
    return guard(run, salt, changes=name.endswith("apply"))


def _signature(arguments: str) -> inspect.Signature:
    parameter = inspect.Parameter
    kinds = (parameter.POSITIONAL_OR_KEYWORD, parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
    return inspect.Signature(
        [
            parameter(
                word.strip("*="),
                kinds[word.count("*")],
                default=None if word.endswith("=") else parameter.empty,
            )
            for word in arguments.split()
        ]
    )
