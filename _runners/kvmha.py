"""Plan, deploy and inspect a cluster from the Salt master.

If the master's own pillar has no ``kvmha``, as on SUSE Multi-Linux Manager, these functions use
the pillar of the only cluster that the master knows. Select another cluster with ``minion``, or
pass the data as ``pillar``.
"""

import contextlib
import sys
import time
from collections.abc import Callable
from functools import partial
from platform import python_version
from typing import Any

from salt.version import __version__ as salt_version

import kvmha
from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.salt_commands import as_typed
from kvmha.jobs import attendant, lock, progress
from kvmha.jobs.salt_adapter import commands, members
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, own_path, typed
from kvmha.jobs.salt_adapter.progress_events import heard
from kvmha.jobs.salt_run import (
    answer_of,
    job,
    master_of,
    names_in,
    view,
    with_current_pillar,
    with_file,
)

__context__: dict[str, Any]
__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@typed
def deploy(
    test: bool = False,
    pillar: dict[str, Any] | None = None,
    allow: str | dict[str, Any] = "",
    minion: str = "",
    details: bool = False,
    *,
    name: str | list[str] | None = None,
) -> dict[str, Any]:
    """Deploy and validate the cluster, like ``state.orchestrate kvmha``.

    Prints progress and a summary to standard error. Returns the report; on the command line,
    only the parts that the summary omits. Exits with 1 on failure.

    :param bool test: Only show the plan. Default: False.
    :param dict pillar: Pillar data for this run.
    :param allow: Disruption to permit in this run, in the format of the pillar key ``allow``.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool details: List each change on a line of its own. Default: False.
    :param name: Only these VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
        The result is then that of a command for VMs.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.deploy test=True --out=json
        salt-run kvmha.deploy allow='{resource_restart: [db1]}'
        salt-run kvmha.deploy name=web1
    """
    if name is not None:
        return _of_vms("deploy", name, pillar, minion, details, allow=allow, test=test)
    from kvmha.operations.plans import report as plans_report

    began = time.monotonic()
    if test and is_for_people(__opts__, "deploy"):
        return _plan("deploy", pillar, minion, allow, details)
    versions = {"salt": salt_version, "kvmha": kvmha.__version__}
    if test:
        from kvmha.operations.deployment.planner import with_vm_hosts

        answer = answer_of(
            __opts__, with_vm_hosts, pillar, minion, applies_pillar=True, allow=allow
        )
        report = plans_report.of_preview(answer, seconds=time.monotonic() - began)
        return exit_status(__context__, report["result"]) | report | {"versions": versions}
    if attendant.current().can_be_asked:
        from kvmha.operations.deployment.question import ask

        answer = answer_of(
            __opts__, ask, pillar, minion, applies_pillar=True, allow=allow, details=details
        )
        allow = answer.pop("allow", allow)
        if "problems" in answer or (answer and is_for_people(__opts__, "deploy")):
            return exit_status(__context__, "problems" not in answer) | answer
        began = time.monotonic()
    results = _orchestrate("kvmha", (pillar or {}) | {"kvmha_allow": allow}, minion)
    report = plans_report.of_run(results, seconds=time.monotonic() - began)
    report |= {"failures": [with_file(__opts__, line) for line in report["failures"]]}
    report["outline"]["refusal"] = with_file(__opts__, report["outline"]["refusal"])
    _print(plans_report.text(report, details=details))
    status = exit_status(__context__, report["result"])
    if _is_printed("deploy"):
        return status
    return status | report | {"test": False, "versions": versions}


@typed
def plan(
    allow: str | dict[str, Any] = "",
    pillar: dict[str, Any] | None = None,
    minion: str = "",
    details: bool = False,
    *,
    name: str | list[str] | None = None,
) -> dict[str, Any]:
    """Show the changes that a deployment would make, in order, and their impact.

    Changes nothing. Returns text, or structured data with ``--out=json`` and over salt-api.
    Exits with 1 if the deployment would be refused. A dead host is skipped, with a note.

    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param bool details: List each change on a line of its own. Default: False.
    :param name: Only these VMs: ``web1,web2``, ``web*``, ``tag:T``, ``tier:T`` or ``host:H``.
        The result is then that of a command for VMs.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.plan
        salt-run kvmha.plan details=True
        salt-run kvmha.plan --out=json
        salt-run kvmha.plan name=tag:prod
    """
    if name is not None:
        return _of_vms("plan", name, pillar, minion, details, allow=allow, test=True)
    return _plan("plan", pillar, minion, allow, details)


def _of_vms(
    function: str, name: str | list[str], pillar: Any, minion: str, details: bool, **options: Any
) -> dict[str, Any]:
    from kvmha.operations.deployment.vm_entries.saved import apply
    from kvmha.operations.plans.outline_vms import summarized

    if pillar:
        error = KvmhaError("pillar= does not apply to single VMs", hint="remove pillar=, or name=")
        return exit_status(__context__, False) | {"problems": [str(error)]}
    options |= {"applies_pillar": True, "vms": names_in(name)}
    work = summarized(apply, details=details)
    return job(__opts__, __context__, function, work, minion, **options)


def _plan(function: str, pillar: Any, minion: str, allow: Any, details: bool) -> dict[str, Any]:
    from kvmha.operations.deployment import planner
    from kvmha.operations.plans import preview

    skips = function == "plan"
    answer = answer_of(
        __opts__, planner.plan, pillar, minion, applies_pillar=True, allow=allow, skip_dead=skips
    )
    status = exit_status(__context__, answer.get("result", False))
    is_text = "plan" in answer and is_for_people(__opts__, function)
    return status | ({"plan": preview.text(answer, details=details)} if is_text else answer)


def _orchestrate(sls: str, pillar: dict[str, Any], minion: str) -> Any:
    """Return the results of an orchestration; lines that say why, where there could be none."""

    def document(master: Master) -> dict[str, Any]:
        # Salt renders the pillar before its first state, which would be too early for a wait.
        if sls == "kvmha" and "kvmha" not in pillar and master.document(None):
            cluster = master.cluster(None)[1]
            with commands.checking():
                lock.acquire(master, cluster, "a deployment")
        return master.document_of_run()

    load = partial(master_of, __opts__, pillar, minion)
    reminders = progress.reminders(is_quiet=bool(__opts__.get("quiet")))
    with progress.shown() as is_shown, _show_progress(is_shown), reminders:
        try:
            own = with_current_pillar(__opts__, load, document)
        except KvmhaError as error:
            return [str(error)]
        else:
            run = __salt__["state.orchestrate"](sls, pillar=own | pillar)
        finally:
            lock.release()
    results = printable.data(next(iter(run["data"].values())))
    if not isinstance(results, list):
        return results
    lines = [with_file(__opts__, line) for line in results]
    return [line for line in lines if line not in results] or results


@typed
def migration_matrix(pillar: dict[str, Any] | None = None, minion: str = "") -> dict[str, Any]:
    """Show which nodes each VM can live-migrate to. Changes nothing.

    Returns the lines of the ``matrix``, with the reason for each unsuitable node. Exits with 1
    if a migration would break a VM.

    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.migration_matrix
    """
    from kvmha.operations.plans import report as plans_report

    results = _orchestrate("kvmha.orch.migration", pillar or {}, minion)
    report = plans_report.of_run(results, seconds=0.0)
    lines = report["failures"] or [
        state["comment"]
        for tag, state in results.items()
        if plans_report.function_of(tag) == "kvmha.migration_possible"
    ]
    return exit_status(__context__, report["result"]) | {"matrix": "\n".join(lines).splitlines()}


@typed
def adopt(
    minions: str | list[str], path: str = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Generate a pillar from a cluster built without kvmha, and recommend improvements.

    The nodes are not modified. When confirmed, the master stores the cluster's key.

    :param minions: Minion IDs of all nodes, as a list or separated by commas.
    :param str path: New file to write the pillar to.
    :param str confirm: The cluster's name. Required to make changes.
    :param bool test: Only show the pillar. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.adopt ha-host1,ha-host2 test=True
    """
    from kvmha.operations.cluster.adoption import on_master

    names = minions.replace(",", " ").split() if isinstance(minions, str) else minions
    options: dict[str, Any] = {"minions": names, "path": path, "confirm": confirm, "test": test}
    answer = answer_of(__opts__, on_master.apply, needs_document=False, **options)
    return exit_status(__context__, "problems" not in answer) | answer


@typed
def adopt_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str = "",
    live: bool = False,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "resource_restart",
    filesystem: str = "",
    **more: Any,
) -> dict[str, Any]:
    """Put an existing libvirt VM under cluster control, and copy its local disks.

    All obstacles are reported first. The VM is shut down within its ``stop_timeout``, never by
    force, and the cluster starts it. kvmha then adds it to the pillar, and deploys it. If several
    nodes have the VM, select one with ``from=NODE``.

    :param str name: Name of the libvirt domain. Default: only list all VMs outside the cluster,
        with their obstacles.
    :param bool live: Keep the VM running. Default: False.
    :param str confirm: The VM's name. Required to make changes.
    :param bool test: Only show the steps and the VM's pillar entry. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``. Default: ``resource_restart``.
    :param str filesystem: Filesystem for the copies. Default: the first.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.adopt_vm test=True
        salt-run kvmha.adopt_vm web9 from=ha-host1 test=True
        salt-run kvmha.adopt_vm web9 live=True confirm=web9
    """
    from kvmha.operations.deployment.vm_entries import adopted
    from kvmha.operations.vm.adoption import survey

    options: dict[str, Any] = {"node": str(more.get("from", "")), "filesystem": filesystem}
    if not name and confirm:
        hint = f"salt-run kvmha.adopt_vm {confirm} test=True"
        return exit_status(__context__, False) | {"problems": [f"no VM was named (hint: {hint})"]}
    if not name:
        shown = (survey.listing, survey.text)
        return view(__opts__, __context__, "adopt_vm", shown, minion, **options)
    options |= {"live": live, "confirm": confirm, "test": test}
    state = answer_of(
        __opts__,
        adopted.as_state,
        None,
        minion,
        applies_pillar=True,
        vm=name,
        allow=allow,
        **options,
    )
    if "problems" in state:
        return exit_status(__context__, False) | state
    _print(state["comment"])
    keys = () if _is_printed("adopt_vm") else ("result", "changes", "comment")
    return exit_status(__context__, state["result"] is not False) | {
        key: state[key] for key in keys
    }


@typed
def status(
    silent: float = 0,
    drift: bool | str = True,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Show the state and problems of the cluster, as each node sees them. Changes nothing.

    Returns text, or structured data with ``--out=json`` and over salt-api. Exits with 1 if there
    are problems.

    :param float silent: Seconds to wait for a node or a check. Default: ``deadlines.check``.
    :param drift: Compare with the pillar; ``all`` also compares VMs. Default: True.
    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.status
        salt-run kvmha.status drift=False --out=json
    """
    from kvmha.observing.views import text as views_text
    from kvmha.operations.status import on_master as status_master

    answer = answer_of(__opts__, status_master.status, pillar, minion, silent=silent, drift=drift)
    if "snapshot" in answer and is_for_people(__opts__, "status"):
        return exit_status(__context__, not answer["problems"]) | {
            "status": views_text.of_data(answer)
        }
    return exit_status(__context__, not answer["problems"]) | answer


@typed
def support(
    path: str = "",
    anonymous: bool = False,
    silent: float = 0,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Collect diagnostic information for a support request. Changes nothing.

    Includes each node's versions and platform, the pillar without secrets, derived values, the
    plan and the status. Problems of the cluster do not affect the exit status.

    :param str path: File to write the report to. Not available over salt-api.
    :param bool anonymous: Replace host names, VM names, addresses and disks. Default: False.
    :param float silent: Seconds to wait for a node or a check. Default: ``deadlines.check``.
    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.support anonymous=True
        salt-run kvmha.support path=/var/tmp/kvmha-support.txt
    """
    from kvmha.observing.views import support as views_support
    from kvmha.observing.views import text as views_text
    from kvmha.operations.deployment import planner
    from kvmha.operations.plans import preview
    from kvmha.operations.status import on_master as status_master

    try:
        target = own_path(__opts__, str(path))
        facts = answer_of(__opts__, status_master.support, pillar, minion, silent=silent)
        if "nodes" in facts:
            plan_ = answer_of(__opts__, planner.plan, pillar, minion, applies_pillar=True)
            facts["plan"] = (
                preview.text(plan_, details=True)
                if "plan" in plan_
                else "\n".join(plan_["problems"])
            )
            status = answer_of(
                __opts__, status_master.status, pillar, minion, silent=silent, drift="all"
            )
            is_complete = "snapshot" in status
            facts["status"] = (
                views_text.of_data(status) if is_complete else "\n".join(status["problems"])
            )
        versions = {"kvmha": kvmha.__version__, "Salt": salt_version, "Python": python_version()}
        text = views_support.text(time.time(), versions, facts, anonymous=bool(anonymous))
        if target:
            upkeep(Upkeep.OUTPUT, lambda: files.write(target, text, mode=0o600))
    except (KvmhaError, OSError) as error:
        return exit_status(__context__, False) | {"problems": [str(error)]}
    return exit_status(__context__, True) | ({"written": path} if path else {"report": text})


@typed
def explain(
    vm: str,
    silent: float = 0,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any]:
    """Explain from the scheduler's scores where a VM runs, or why it is stopped.

    Changes nothing. Exits with 1 if no node can provide an explanation.

    :param str vm: Name of a VM or of any other resource.
    :param float silent: Seconds to wait for a node or a check. Default: ``deadlines.check``.
    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.explain web1
    """
    from kvmha.operations.status import on_master as status_master

    answer = answer_of(__opts__, status_master.explain, pillar, minion, vm=vm, silent=silent)
    if "text" in answer and is_for_people(__opts__, "explain"):
        return exit_status(__context__, True) | {"explanation": answer["text"]}
    return exit_status(__context__, "problems" not in answer) | answer


@typed
def watch(  # noqa: PLR0917 - Salt fills arguments by their names
    interval: float = 5,
    count: int = 0,
    silent: float = 0,
    light: bool = False,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
) -> dict[str, Any] | str:
    """Follow the cluster and any running drill until Ctrl-C is pressed. Changes nothing.

    On a terminal, one screen is kept up to date; this requires the Python package rich.
    Otherwise each event is printed as a line. Returns only errors.

    :param float interval: Seconds between updates. Default: 5.
    :param int count: Number of updates. Default: 0, unlimited.
    :param float silent: Seconds to wait for a node or a check. Default: ``deadlines.check``.
    :param bool light: Do not read shared disks, and so miss some heartbeats. Default: False.
    :param dict pillar: Pillar data for this run.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.watch
        salt-run kvmha.watch interval=2 | tee events.log
    """
    from kvmha.operations.watch.on_master import follow

    options: dict[str, Any] = {"interval": interval, "count": count, "light": light}
    with progress.awaiting(None):
        answer = answer_of(__opts__, follow, pillar, minion, silent=silent, **options)
    return "" if "looks" in answer else exit_status(__context__, "problems" not in answer) | answer


def _is_printed(function: str) -> bool:
    """Return True if the caller of ``function`` sees the summary that ``_print`` shows."""
    return is_for_people(__opts__, function) and not __opts__.get("quiet")


def _show_progress(is_shown: bool) -> contextlib.AbstractContextManager[None]:
    """Show the nodes' progress lines, such as the percentage of a copy, if there is a display."""
    return heard(__opts__, members.nodes, progress.note) if is_shown else contextlib.nullcontext()


def _print(text: str) -> None:
    if not __opts__.get("quiet"):
        sys.stderr.write(f"{as_typed(text)}\n")
