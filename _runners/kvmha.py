"""The main job with a summary at its end, and what the master tells of the cluster.

Where the master's own pillar has no ``kvmha``, as on SUSE Multi-Linux Manager, the document is that
of the one cluster that the master knows. ``minion`` names a node of another one; ``pillar`` brings
a document.
"""

import contextlib
import sys
import time
from platform import python_version
from typing import Any

from salt.version import __version__ as salt_version

import kvmha
from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.deployment import preview, progress
from kvmha.deployment import report as run_report
from kvmha.deployment import system_members as members
from kvmha.health import support as support_report
from kvmha.health import system_gather
from kvmha.health import text as status_text
from kvmha.master import system_adopt_cluster as adopt_cluster
from kvmha.master import system_lock as lock
from kvmha.master import system_plan
from kvmha.master import system_status as cluster_view
from kvmha.master.system_salt_run import answer_of, is_for_people, master_of, with_file
from kvmha.salt_adapter.format_results import function_of
from kvmha.salt_adapter.modules import ended, loadable, only, own_path, typed
from kvmha.salt_adapter.progress_events import heard

__version__ = "0.1.0"
__virtualname__ = "kvmha"


def __virtual__():
    return loadable(__virtualname__, __version__)


@typed
def deploy(
    test: bool = False,
    pillar: dict[str, Any] | None = None,
    allow: str | dict[str, Any] = "",
    minion: str = "",
) -> dict[str, Any]:
    """Bring bare nodes to a validated cluster; the same as ``state.orchestrate kvmha``.

    Tells on standard error what it is at, and a summary at the end; returns the report (see
    ``kvmha.deployment.report``), to people only what the summary does not say. The exit
    status is 1 when anything failed. ``test`` only shows the ``plan``. ``allow`` permits this run
    what the pillar's ``allow`` permits each.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.deploy test=True --out=json
        salt-run kvmha.deploy allow='{resource_restart: [db1]}'
    """
    if test:
        return _plan("deploy", pillar, minion, allow)
    began = time.monotonic()
    results = _orchestrate("kvmha", (pillar or {}) | {"kvmha_allow": allow}, minion)
    report = run_report.of_run(results, seconds=time.monotonic() - began)
    report |= {"failures": [with_file(__opts__, line) for line in report["failures"]]}
    _print(run_report.text(report))
    status = ended(__context__, report["result"])
    if _is_printed("deploy"):
        return status | ({"changed": run_report.first_changes(report)} if report["changed"] else {})
    return status | report | {"versions": {"salt": salt_version, "kvmha": kvmha.__version__}}


@typed
def plan(
    allow: str | dict[str, Any] = "", pillar: dict[str, Any] | None = None, minion: str = ""
) -> dict[str, Any]:
    """Show what a deployment would change, in its order, and whom that interrupts.

    Changes nothing. Shows a text; with ``--out=json`` and the like, and over the API, the data of
    it (``kvmha.deployment.preview``). ``allow`` is as in ``deploy``. The exit status is 1 where the
    deployment would be refused.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.plan
        salt-run kvmha.plan --out=json
    """
    return _plan("plan", pillar, minion, allow)


def _plan(function: str, pillar: Any, minion: str, allow: Any) -> dict[str, Any]:
    answer = answer_of(__opts__, system_plan.plan, pillar, minion, allow=allow)
    status = ended(__context__, answer.get("result", False))
    is_text = "plan" in answer and is_for_people(__opts__, function)
    return status | ({"plan": preview.text(answer)} if is_text else answer)


def _orchestrate(sls: str, pillar: dict[str, Any], minion: str, **options: Any) -> Any:
    """Return the results of an orchestration; lines that say why, where there could be none."""
    try:
        pillar = master_of(__opts__, pillar, minion).document_of_run() | pillar
    except KvmhaError as error:
        return [str(error)]
    with progress.shown() as is_shown, _show_progress(is_shown):
        try:
            run = __salt__["state.orchestrate"](sls, pillar=pillar, **options)
        finally:
            lock.release()
    results = printable.data(next(iter(run["data"].values())))
    if not isinstance(results, list):
        return results
    lines = [with_file(__opts__, line) for line in results]
    return [line for line in lines if line not in results] or results


@typed
def migration_matrix(pillar: dict[str, Any] | None = None, minion: str = "") -> dict[str, Any]:
    """Show for each VM that moves live which node it may come to, and why not. Changes nothing.

    Returns ``matrix``, the lines of it, reasons included. The exit status is 1 when a node would
    break a VM.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.migration_matrix
    """
    results = _orchestrate("kvmha.orch.migration", pillar or {}, minion)
    report = run_report.of_run(results, seconds=0.0)
    lines = report["failures"] or [
        state["comment"]
        for tag, state in results.items()
        if function_of(tag) == "kvmha.migration_possible"
    ]
    return ended(__context__, report["result"]) | {"matrix": "\n".join(lines).splitlines()}


@typed
def adopt(
    minions: str | list[str], path: str = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Describe a cluster that was built without kvmha as a pillar, and list what should be better.

    ``minions`` are those of all its nodes; nothing is changed on them. ``test=True`` shows the
    pillar. With ``confirm=CLUSTERNAME`` the master keeps the cluster's key, and writes the pillar
    to the new file ``path``.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.adopt ha-host1,ha-host2 test=True
    """
    names = minions.replace(",", " ").split() if isinstance(minions, str) else minions
    options = {"minions": names, "path": path, "confirm": confirm, "test": test}
    answer = answer_of(__opts__, adopt_cluster.apply, needs_document=False, **options)
    return ended(__context__, "problems" not in answer) | answer


@typed
def adopt_vm(
    name: str,
    live: bool = False,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    **more: Any,
) -> dict[str, Any]:
    """Take the libvirt VM ``name`` under the cluster, without copying its disks.

    ``from=NODE`` names the node that has it, where several do. It is shut down, within its
    ``stop_timeout`` and never by force, and started by the cluster; with ``live`` it runs on.
    ``test=True`` shows the steps, and its item for the pillar; ``confirm=NAME`` takes them.
    Everything that is in the way is told before anything is touched.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.adopt_vm web9 from=ha-host1 test=True
        salt-run kvmha.adopt_vm web9 live=True confirm=web9
    """
    options = {"vm": name, "node": only(more, "from"), "live": bool(live), "confirm": confirm}
    results = _orchestrate("kvmha.orch.adopt", {"kvmha_adopt": options}, minion, test=bool(test))
    if isinstance(results, list):
        return ended(__context__, False) | {"problems": results}
    (state,) = results.values()
    _print(state["comment"])
    keys = () if _is_printed("adopt_vm") else ("result", "changes", "comment")
    return ended(__context__, state["result"] is not False) | {key: state[key] for key in keys}


@typed
def status(
    silent: float = system_gather.SILENT,
    drift: bool | str = True,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Show the cluster as each of its nodes sees it, and what is wrong with it. Changes nothing.

    Shows a text; with ``--out=json`` and the like, and over the API, the data of it
    (``kvmha.health.status``). A node that gives no sign of life for ``silent`` seconds is shown
    as such. ``drift=False`` does not compare with the pillar, ``drift=all`` compares VMs too.
    The exit status is 1 when anything is wrong.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.status
        salt-run kvmha.status drift=False --out=json
    """
    answer = answer_of(__opts__, cluster_view.status, pillar, minion, silent=silent, drift=drift)
    if "snapshot" in answer and is_for_people(__opts__, "status"):
        return ended(__context__, not answer["problems"]) | {"status": status_text.of_data(answer)}
    return ended(__context__, not answer["problems"]) | answer


@typed
def support(
    path: str = "",
    anonymous: bool = False,
    silent: float = system_gather.SILENT,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Tell all that somebody needs who helps with this cluster; nothing of it is changed.

    That is: versions and platform of each node, the pillar without its secrets, what follows from
    it, the plan of a deployment, and the status. ``path`` is a file for it, for ``salt-run`` alone,
    not for salt-api. ``anonymous`` replaces names of hosts and VMs, addresses and disks. A node
    that gives no sign of life for ``silent`` seconds is told as such. The exit status is that of
    the telling: 0 for a cluster with problems, too.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.support path=/root/kvmha-support.txt
        salt-run kvmha.support anonymous=True
    """
    try:
        target = own_path(__opts__, str(path))
        facts = answer_of(__opts__, cluster_view.support, pillar, minion, silent=silent)
        if "nodes" in facts:
            plan_ = answer_of(__opts__, system_plan.plan, pillar, minion)
            facts["plan"] = preview.text(plan_) if "plan" in plan_ else "\n".join(plan_["problems"])
            status = answer_of(
                __opts__, cluster_view.status, pillar, minion, silent=silent, drift="all"
            )
            is_complete = "snapshot" in status
            facts["status"] = (
                status_text.of_data(status) if is_complete else "\n".join(status["problems"])
            )
        versions = {"kvmha": kvmha.__version__, "Salt": salt_version, "Python": python_version()}
        text = support_report.text(time.time(), versions, facts, anonymous=bool(anonymous))
        if target:
            files.write(target, text)
    except (KvmhaError, OSError) as error:
        return ended(__context__, False) | {"problems": [str(error)]}
    return ended(__context__, True) | ({"written": path} if path else {"report": text})


@typed
def explain(
    vm: str,
    silent: float = system_gather.SILENT,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Say why ``vm`` runs where it does, or does not run, by the scheduler's scores.

    ``vm`` may be any resource. The exit status is 1 when nobody can say. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.explain web1
    """
    answer = answer_of(__opts__, cluster_view.explain, pillar, minion, vm=vm, silent=silent)
    if "text" in answer and is_for_people(__opts__, "explain"):
        return ended(__context__, True) | {"explanation": answer["text"]}
    return ended(__context__, "problems" not in answer) | answer


@typed
def watch(  # noqa: PLR0917 - Salt fills arguments by their names
    interval: float = 5,
    count: int = 0,
    silent: float = system_gather.SILENT,
    light: bool = False,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any] | str:
    """Follow the cluster, and a drill in progress, in the terminal until Ctrl-C. Changes nothing.

    Looks every ``interval`` seconds, ``count`` times or without end. On a terminal one screen is
    kept up to date (the library rich is needed there); elsewhere each event is a line. With
    ``light`` no shared disk is read, so that some heartbeats are not seen. Returns nothing but
    what went wrong.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.watch
        salt-run kvmha.watch interval=2 | tee events.log
    """
    options = {"interval": interval, "count": count, "silent": silent, "light": light}
    answer = answer_of(__opts__, cluster_view.follow, pillar, minion, **options)
    return "" if "looks" in answer else ended(__context__, "problems" not in answer) | answer


def _is_printed(function: str) -> bool:
    """Tell whether who asked for ``function`` has read all on standard error: see ``_print``."""
    return is_for_people(__opts__, function) and not __opts__.get("quiet")


def _show_progress(is_shown: bool) -> contextlib.AbstractContextManager[None]:
    """Show what nodes tell, such as percents of a copy, where there is a display."""
    return heard(__opts__, members.nodes, progress.note) if is_shown else contextlib.nullcontext()


def _print(text: str) -> None:
    if not __opts__.get("quiet"):
        sys.stderr.write(f"{text}\n")
