"""The acceptance test as a job: its preview, its run, and its continuation. See ADR 105."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import kvmha
from kvmha.core import files, printable, secrets, serialize, signals
from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.errors import KvmhaError, Refused, shown_urls
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.unknown import Unknown
from kvmha.core.values import utc
from kvmha.jobs import attendant, lock
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.views.support import version_rows
from kvmha.operations.acceptance import checks, on_node, page
from kvmha.operations.acceptance.agenda import CLEAN_UP, Check, agenda, is_due
from kvmha.operations.acceptance.anonymous import Disguise
from kvmha.operations.acceptance.checks import TITLE, Found, Trial
from kvmha.operations.acceptance.record import (
    FAILED,
    FILE,
    PASSED,
    SKIPPED,
    AcceptanceRecord,
    Audit,
    Result,
)
from kvmha.stack.pillar.acceptance_vm import NAME, is_listed
from kvmha.stack.pillar.document import secrets_of, texts_in

_CONTINUED_WITHIN = 7 * 24 * 3600  # seconds; older results may not hold for the hosts any more
_MAX_ERROR_LENGTH = 2000  # characters of an error


def apply(
    master: Master,
    *,
    confirm: str = "",
    test: bool = False,
    allow: AllowanceLike = "",
    again: bool = False,
) -> dict[str, Any]:
    """Run or preview the acceptance test; see ``salt-run kvmha.acceptance_test``."""
    cluster = master.cluster(None)[1]
    if is_listed(cluster):
        hint = "rename that VM, see docs/how-to/vms.md#rename-a-vm"
        raise Refused(
            f"a VM in the pillar has or had the name {NAME}, which the test needs", hint=hint
        )
    allowed = Allowance(Disruption.RELOAD) | Allowance.from_pillar(allow or {})
    answer: dict[str, Any] = {}
    work = partial(_plan, allowed=allowed, again=again, test=test, answer=answer)
    with nullcontext() if test else lock.only_one(master, cluster, "acceptance", TITLE):
        shown = run(master, TITLE, work, confirm=confirm, test=test)
    return answer or shown


def _check(trial: Trial, left: Plan, *, test: bool) -> None:
    """In a preview, raise Refused if the first check (healthy cluster, empty plan) would fail.

    ``left`` is the plan that cleans up after an earlier run. If it has changes, nothing is refused.
    """
    if test and not left and (problems := checks.plan_problems(trial.plain())):
        refuse(["The first check would fail, and no other would run:", *problems])


def _plan(job: Job, allowed: Allowance, again: bool, test: bool, answer: dict[str, Any]) -> Work:
    """Return the whole test as one step, which writes its result into ``answer``."""
    earlier = job.master.record(job.cluster, FILE, AcceptanceRecord)
    trial = Trial(job.master, job.cluster, _record(job, earlier, again=again))
    left = _leftover_cleanup(job, trial.record)
    _check(trial, left, test=test)
    with attendant.present(attendant.Attendant()):
        listed = agenda(job, trial, allowed)
    due = [it for it in listed if is_due(it, trial.record)]
    todo = Plan.joined([left, *(it.plan for it in due)])
    is_fencing = any(it.fences for it in due)

    def act() -> Plan:
        with attendant.present(attendant.Attendant()):  # the user has agreed to the whole
            answer.update(_perform(job, trial, listed, earlier))
        return Plan()

    return Work(
        [JobStep(replace(todo, impact=tuple(dict.fromkeys(todo.impact))), act)],
        confirm=job.cluster.cluster.name,
        effect=f"runs the acceptance test{', which fences hosts' if is_fencing else ''}",
        notes=[_skip_note(it, trial.record) for it in listed if it not in due],
    )


def _record(job: Job, earlier: AcceptanceRecord | None, *, again: bool) -> AcceptanceRecord:
    """Return the earlier record to continue, or a new one that inherits its pending cleanup."""
    now = job.master.world.now()
    new = AcceptanceRecord(job.cluster.cluster.name, job.pillar, kvmha.__version__, now)
    if not earlier:
        return new
    if job.snapshot.reason_of(earlier.maintenance, needs_quorum=False) != checks.REASON:
        earlier = replace(earlier, maintenance="", restarts=())
    is_same = (earlier.pillar, earlier.kvmha) == (new.pillar, new.kvmha)
    is_open = earlier.verdict != PASSED and now - earlier.began < _CONTINUED_WITHIN
    if is_same and is_open and not again:
        return earlier
    return replace(
        new,
        maintenance=earlier.maintenance,
        restarts=earlier.restarts,
        has_backups=earlier.has_backups,
    )


def _leftover_cleanup(job: Job, record: AcceptanceRecord) -> Plan:
    """Return the plan that removes an earlier run's maintenance, VM and backups."""
    texts = []
    if record.maintenance:
        restarts = f", which may restart {', '.join(record.restarts)}" if record.restarts else ""
        texts.append(f"end its maintenance of {record.maintenance}{restarts}")
    if any(it.folders for it in checks.traces(job).values()):
        texts.append(f"delete its VM {NAME}")
    if record.has_backups:
        texts.append(f"delete its backups of {NAME}")
    return Plan(tuple(Change(Action.RUN, "earlier test", None, text) for text in texts))


def _skip_note(check: Check, record: AcceptanceRecord) -> str:
    earlier = record.result(check.name)
    if earlier and earlier.verdict == PASSED:
        return f"{earlier.title}: passed at {utc(earlier.time)}; again=True repeats it"
    if earlier and earlier.verdict == FAILED:
        return f"{earlier.title}: stays failed, and is not repeated: {check.skip}"
    return f"{check.title}: skipped: {check.skip}"


def _perform(
    job: Job, trial: Trial, listed: Sequence[Check], earlier: AcceptanceRecord | None
) -> dict[str, Any]:
    due = [it for it in listed if is_due(it, trial.record)]
    results = tuple(_initial_result(it, trial.record, is_due=it in due) for it in listed)
    trial.note(results=results, is_finished=False, versions={}, audits={})
    _write_pages(job, trial.record)
    checks.recover(trial, earlier)
    has_failed = False
    for check in due:
        if has_failed and check.name != CLEAN_UP:
            continue
        lock.acquire(trial.master, trial.cluster, TITLE)  # a VM task releases the lock
        result = _run(trial, check)
        results = tuple(result if it.name == check.name else it for it in trial.record.results)
        trial.note(results=results)
        _write_pages(job, trial.record)
        has_failed |= result.verdict == FAILED and check.is_basic
    trial.note(is_finished=True, **_facts(job.nodes, trial.record.began))
    data: dict[str, Any] = serialize.to_dict(trial.record)
    return {
        "verdict": trial.record.verdict,
        "summary": page.summary(trial.record),
        "checks": data["results"],
        "versions": data["versions"],
        "selinux": data["audits"],
        **_write_pages(job, trial.record),
    }


def _initial_result(check: Check, record: AcceptanceRecord, *, is_due: bool) -> Result:
    """Return the result that ``check`` has at the start of a run.

    An earlier pass is kept unless the check is repeated. A failure is kept until the check passes.
    """
    earlier = record.result(check.name)
    if earlier and (earlier.verdict == FAILED or (earlier.verdict == PASSED and not is_due)):
        return earlier
    if check.skip:
        return Result(check.name, check.title, SKIPPED, check.skip)
    return Result(check.name, check.title)


def _run(trial: Trial, check: Check) -> Result:
    master = trial.master
    master.progress(f"check: {check.title}")
    began = master.world.clock()
    found = None
    with signals.noted() as received, suppress(checks.Interrupted):
        try:
            found = check.act(trial)
        except KvmhaError as error:
            found = Found(error=str(error))
    if received or not found:  # a signal can look like a failure, after which the test would go on
        raise KvmhaError("interrupted by a signal")
    verdict, error_text = FAILED if found.error else PASSED, _without_secrets(master, found.error)
    master.progress(": ".join([f"  {verdict}", *error_text[:_MAX_ERROR_LENGTH].splitlines()[:1]]))
    return Result(
        check.name,
        check.title,
        verdict,
        found.detail,
        error_text[:_MAX_ERROR_LENGTH],
        master.world.now(),
        round(master.world.clock() - began, 1),
        found.downtimes,
    )


def _without_secrets(master: Master, text: str) -> str:
    document = master.document(None)
    inline = {*texts_in(document)} - {*texts_in(secrets.without_secrets(document))}
    text = secrets.without_values(text, frozenset(inline.union(secrets_of(master.pillar).values())))
    lines = shown_urls(printable.text(text)).splitlines()
    return "\n".join(secrets.shown("", line) or "" for line in lines)


def _facts(nodes: Nodes, since: float) -> dict[str, Any]:
    """Collect the nodes' software ``versions`` and SELinux ``audits`` for the record."""

    def parse(_node: str, response: Any) -> Mapping[str, Any] | Unknown:
        return response if isinstance(response, Mapping) else Unknown("invalid response")

    answers = nodes.salt(nodes.minions, "kvmha_observe.versions", {}, parse)
    known = {node: it for node, it in answers.items() if not isinstance(it, Unknown)}
    versions = {"master": f"kvmha {kvmha.__version__}, Salt {nodes.master.salt_version}"}
    if silent := [node for node in answers if node not in known]:
        versions["unknown for"] = ", ".join(silent)
    audits = nodes.try_each(nodes.minions, on_node.audit, since)
    unknown = Audit("unknown, because the host did not report it")
    return {
        "versions": versions | dict(version_rows(known)),
        "audits": {node: it if isinstance(it, Audit) else unknown for node, it in audits.items()},
    }


def _write_pages(job: Job, record: AcceptanceRecord) -> dict[str, str]:
    """Write the HTML result page and an anonymized copy; return their paths."""
    master, snapshot = job.master, job.snapshot
    folder = Path(master.opts["cachedir"], "kvmha", "acceptance", job.cluster.cluster.first_name)
    name = utc(record.began, "acceptance-%Y%m%dT%H%M%SZ")
    resources = (it for view in snapshot.views.values() for it in view.resources)
    others = [master.opts["id"], *resources]
    disguise = Disguise.of(job.cluster, master.document(None), snapshot.places, others)
    pages = {
        "page": (folder / f"{name}.html", record),
        "anonymous_page": (folder / f"{name}-anonymous.html", disguise.record(record)),
    }
    for path, content in pages.values():
        files.write(path, page.html(content), mode=0o600)
    return {key: str(path) for key, (path, _) in pages.items()}
