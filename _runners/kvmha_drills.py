"""Run drills and the acceptance test, and report their results."""

import sys
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, own_path, typed
from kvmha.jobs.salt_run import answer_of

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())
_LEAST_SILENT = 5.0  # seconds: with less, a drill takes healthy nodes for fenced


@typed
def acceptance_test(
    confirm: str = "",
    test: bool = False,
    allow: str | dict[str, Any] = "",
    again: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Prove the cluster with a small VM of its own, and write the verdicts to one page.

    Checks the plan, maintenance, live migration, snapshots, backups, the fencing of each host, and
    the loss of a link and of the SAN. Deploys nothing. The same command continues a test that was
    interrupted or has failed. Exits with 1 if a check has failed; a skipped check does not count.

    :param str confirm: The cluster's name. Required to run the test.
    :param bool test: Only show the checks, and what they interrupt. Default: False.
    :param allow: With ``resource_restart``, also run the checks that fence hosts or restart VMs.
    :param bool again: Also repeat the checks that have passed. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.acceptance_test allow=resource_restart test=True
        salt-run kvmha.acceptance_test allow=resource_restart confirm=alpha
    """
    from kvmha.operations.acceptance import on_master as acceptance
    from kvmha.operations.acceptance import page

    options: dict[str, Any] = {"confirm": confirm, "test": test, "allow": allow, "again": again}
    answer = answer_of(__opts__, acceptance.apply, None, minion, applies_pillar=True, **options)
    status = exit_status(__context__, "changes" in answer or answer.get("verdict") == "passed")
    if "problems" in answer or not is_for_people(__opts__, "acceptance_test"):
        return status | answer
    if "changes" in answer:
        return status | {"plan": Plan.from_dict(answer).text()}
    return status | {"text": page.text(answer)}


@typed
def prove_failover(
    confirm: str = "", test: bool = False, minion: str = "", allow: str | dict[str, Any] = ""
) -> dict[str, Any]:
    """Test failover: fence the host of ``validate.vm`` and wait for the VM to start elsewhere.

    ``test=True`` shows the host and its VMs. ``confirm=CLUSTERNAME`` runs the test. ``minion``
    (string) is the minion whose pillar describes the cluster. ``allow`` limits the impact.

    The exit status is 1 if the VM did not come back or the cluster did not recover.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.prove_failover test=True
        salt-run kvmha.prove_failover confirm=alpha
    """
    from kvmha.operations.deployment import failover_test as failover

    answer = answer_of(
        __opts__,
        failover.on_request,
        None,
        minion,
        confirm=str(confirm),
        test=bool(test),
        allow=allow,
    )
    well = "changes" in answer
    return exit_status(__context__, well) | (
        {"plan": Plan.from_dict(answer).text().splitlines()} if well else answer
    )


@typed
def drill(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    confirm: str = "",
    fencing: str | bool = "",
    test: bool = False,
    silent: float = 0,
    pillar: dict[str, Any] | None = None,
    minion: str = "",
    allow: str | dict[str, Any] = "",
) -> dict[str, Any]:
    """Run a drill: inject faults and compare the cluster's reaction with the prediction.

    The cluster must be healthy. The plan lists everything that the drill interrupts.

    name
        Name of the drill (string), as listed by ``kvmha.drills``.
    confirm
        Name of the cluster (string). Required to run the drill.
    fencing
        Set to ``off`` for drills that stop all resources and disable fencing.
    test
        Only show the plan (boolean). Default: ``False``.
    silent
        Seconds without a response until a node counts as down. Increase it for slow hosts.
        Before the first fault, a node gets longer. Default: ``deadlines.check``.
    minion
        Minion whose pillar describes the cluster (string).
    allow
        Refuse a drill with a higher impact than this. ``confirm`` is still required.

    Returns the plan, ``problems`` and the ``path`` of the record, and with an outputter such as
    ``--out=json`` the whole record. The exit status is 1 unless every step went as predicted and
    the cluster is healed.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.drill isolate test=True
        salt-run kvmha.drill isolate confirm=alpha
        salt-run kvmha.drill partition3 confirm=alpha fencing=off
    """
    from kvmha.operations.drills import on_master as drills_master

    options: dict[str, Any] = {"confirm": str(confirm), "fencing": fencing, "test": bool(test)}
    options |= {"silent": max(float(silent), _LEAST_SILENT) if silent else 0, "allow": allow}
    answer = answer_of(__opts__, drills_master.run, pillar, minion, name=name, **options)
    record = answer.get("record")
    if record is None:
        return exit_status(__context__, not answer["problems"]) | answer
    well = record["verdict"] == "passed" and record["healed"]
    if is_for_people(__opts__, "drill"):
        answer["record"] = {key: record[key] for key in ("verdict", "healed", "seconds")}
        del answer["plan"]  # it was shown before the first step
    return exit_status(__context__, well) | answer


@typed
def drills(pillar: dict[str, Any] | None = None, minion: str = "") -> dict[str, Any] | str:
    """List the drills, what each proves, and any requirements that this cluster does not meet.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.drills
    """
    from kvmha.operations.drills import on_master as drills_master

    answer = answer_of(__opts__, drills_master.scenarios_of, pillar, minion)
    if isinstance(answer.get("problems"), list):
        return exit_status(__context__, False) | answer
    return drills_master.table(answer) if is_for_people(__opts__, "drills") else answer


@typed
def report(
    drill: str = "", path: str = "", junit: str = "", now: bool = False, minion: str = ""
) -> dict[str, Any]:
    """Summarise a drill on standard error, and optionally write an HTML or JUnit report.

    drill
        ID of the record (string). Default: the latest drill.
    path
        Path for a self-contained HTML report. Not available through salt-api.
    junit
        Path for JUnit XML. Not available through salt-api.
    now
        Query the nodes and report the cluster's problems, hosts, storage, VMs and last events
        instead (boolean). Default: ``False``, which contacts no node.

    The exit status is 0 if the report was created, even if the drill failed.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.report path=/var/tmp/drill.html
        salt-run kvmha.report drill=partition3-20261127T190000Z junit=drill.xml
        salt-run kvmha.report now=True path=/var/tmp/cluster.html
    """
    from kvmha.operations.drills import store
    from kvmha.operations.drills.report import on_master as reports
    from kvmha.operations.status.page import report_cluster

    try:
        targets = [own_path(__opts__, str(name)) for name in (path, junit)]
        if now:
            answer = answer_of(__opts__, report_cluster, None, minion, path=targets[0])
        else:
            folder = store.folder_of(__opts__["cachedir"])
            answer = reports.report_drill(folder, str(drill), path=targets[0], junit=targets[1])
    except (KvmhaError, OSError) as error:
        return exit_status(__context__, False) | {"problems": [str(error)]}
    if "text" in answer:
        text = answer.pop("text")
        if not __opts__.get("quiet"):
            sys.stderr.write(f"{text}\n")
    return exit_status(__context__, "problems" not in answer) | answer
