"""Former names of functions, which go on working for one release.

People have them in scripts. And master and nodes call each other's functions, while one of them has
the new version already and the other one has not.
"""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.salt_adapter.modules import user_errors

log = logging.getLogger(__name__)

PRESENT = {
    "kvmha_adopt.look": "kvmha_adopt.observe",
    "kvmha_adopt.manage": "kvmha_adopt.manage_resource",
    "kvmha_adopt.pending": "kvmha_adopt.other_changes",
    "kvmha_adopt.place": "kvmha_adopt.write_xml",
    "kvmha_adopt.reach": "kvmha_adopt.list_reachable",
    "kvmha_adopt.release": "kvmha_adopt.undefine",
    "kvmha_orders.arm": "kvmha_drill_cluster.arm",
    "kvmha_orders.disarm": "kvmha_drill_cluster.disarm",
    "kvmha_orders.fencing_off": "kvmha_drill_cluster.disable_fencing",
    "kvmha_orders.forget": "kvmha_drill_cluster.cleanup",
    "kvmha_orders.move": "kvmha_drill_cluster.move",
    "kvmha_orders.resume": "kvmha_drill_cluster.enable_fencing",
    "kvmha_orders.stop_all": "kvmha_drill_cluster.stop_all",
    "kvmha_orders.unmove": "kvmha_drill_cluster.clear",
    "kvmha_status.look": "kvmha_master.observe",
    "kvmha_view.drill": "kvmha_drill_cluster.prove_failover",
    "kvmha_view.explain": "kvmha_observe.explain",
    "kvmha_view.look": "kvmha_observe.node",
    "kvmha_view.observe": "kvmha_observe.node",
    "kvmha_view.preflight": "kvmha_observe.plan",
    "kvmha_view.proof_write": "kvmha_drill_cluster.write_failover_result",
    "kvmha_view.readiness": "kvmha_observe.readiness",
    "kvmha_view.versions": "kvmha_observe.versions",
}
# Their arguments, by which Salt's module.run calls them. With = they may be left out.
ARGUMENTS = {
    "kvmha_adopt.look": "vm spec=",
    "kvmha_adopt.manage": "vm confirm= test=",
    "kvmha_adopt.pending": "vm spec=",
    "kvmha_adopt.place": "vm item spec= confirm= test=",
    "kvmha_adopt.reach": "paths bridges networks",
    "kvmha_adopt.release": "vm confirm= test=",
    "kvmha_orders.arm": "seconds confirm= test=",
    "kvmha_orders.disarm": "confirm= test=",
    "kvmha_orders.fencing_off": "confirm= test=",
    "kvmha_orders.forget": "resources confirm= test=",
    "kvmha_orders.move": "vm node confirm= test=",
    "kvmha_orders.resume": "confirm= test=",
    "kvmha_orders.stop_all": "confirm= test=",
    "kvmha_orders.unmove": "vms confirm= test=",
    "kvmha_status.look": "spec= silent= light= drift=",
    "kvmha_view.explain": "spec= vm= always=",
    "kvmha_view.look": "spec= light= drift= seconds=",
    "kvmha_view.preflight": "spec=",
    "kvmha_view.readiness": "spec=",
    "kvmha_view.versions": "",
}
# Who may call ``kvmha_view.*`` was to look only: two of these act. The third returned other data.
_REFUSED = {"kvmha_view.drill", "kvmha_view.observe", "kvmha_view.proof_write"}
FORMER = {present: former for former, present in PRESENT.items()}
FORMER["kvmha_observe.node"] = "kvmha_view.look"
# It wrote the files that are read elsewhere, when it was given a ``mark``.
FORMER["filesystem.write_test_files"] = "kvmha_view.observe"


def functions(module: str, salt: dict[str, Any]) -> dict[str, Callable[..., Any]]:
    """Return the functions that ``module`` had; ``salt`` are its globals, which Salt fills."""
    made = {}
    for former, present in PRESENT.items():
        if former.startswith(f"{module}."):
            function = (_refuse if former in _REFUSED else _call)(former, present, salt)
            function.__doc__ = f"Deprecated alias of ``{present}``."
            function.__module__ = salt["__name__"]  # Salt leaves out what a module has imported
            made[former.removeprefix(f"{module}.")] = function
    return made


def _call(former: str, present: str, salt: dict[str, Any]) -> Callable[..., Any]:
    signature = _signature(ARGUMENTS[former])

    def call(*args: Any, **kwargs: Any) -> Any:
        log.warning(
            "%s is deprecated and will be removed in the next release: use %s", former, present
        )
        own = {key: value for key, value in kwargs.items() if not key.startswith("__")}
        arguments = signature.bind(*args, **own).arguments
        given = {name: value for name, value in arguments.items() if value is not None}
        return salt["__salt__"][present](**given)

    call.__signature__ = signature  # type: ignore[attr-defined]
    return call


def _signature(arguments: str) -> inspect.Signature:
    return inspect.Signature(
        [
            inspect.Parameter(
                name.rstrip("="),
                inspect.Parameter.POSITIONAL_OR_KEYWORD,
                default=None if name.endswith("=") else inspect.Parameter.empty,
            )
            for name in arguments.split()
        ]
    )


def _refuse(former: str, present: str, _salt: dict[str, Any]) -> Callable[..., Any]:
    @user_errors
    def refuse(*_args: Any, **_kwargs: Any) -> None:
        raise KvmhaError(f"{former} was renamed to {present}")

    return refuse
