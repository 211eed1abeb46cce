"""Asking the nodes of a cluster, from the master."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError, Problem, texts
from kvmha.health import answers
from kvmha.pillar import doubts, load
from kvmha.pillar import format_file as pillar_file
from kvmha.pillar.document import DIFFERS, digest, own_document
from kvmha.salt_adapter.waiting import UNSIGNED, Silent
from kvmha.schema.fields import fields_of
from kvmha.spec.cluster import ClusterSpec

Answers = dict[str, dict[str, Any] | None]
Awaited = Callable[[Sequence[Mapping[str, Any]]], Iterable[str]]  # answers so far -> nodes
_Call = Callable[[list[str], str, dict[str, Any]], Mapping[str, Any]]

# Has a minion read its pillar anew; ``wait``: until it has.
_REFRESH = ("saltutil.refresh_pillar", {"wait": True})


def own_pillar(
    master: str, pillar: Mapping[str, Any], spec: Mapping[str, Any] | str | None = None
) -> tuple[str, ClusterSpec]:
    """Return the digest of the master's document, for ``spec`` of the nodes, and the cluster.

    ``master`` is the id by which the master asks for its own ``pillar``. KvmhaError without any.
    """
    document = own_document(pillar, spec)
    if not document:
        raise KvmhaError(
            f"the master ({master}) has no pillar kvmha",
            hint="add the master to the pillar's top file, or specify a node that has the pillar: "
            "minion=ha-host1",
        )
    return digest(document), load(document)


def doubtful(pillar: Mapping[str, Any], spec: Mapping[str, Any] | None = None) -> list[Problem]:
    """Return what the master's pillar says in a way that nothing comes of it, and why."""
    beside = pillar_file.beside(pillar, dict(fields_of(ClusterSpec)))
    return [*beside, *doubts(own_document(pillar, spec))]


def call_minions(
    cmd: Callable[..., Any],
    cluster: ClusterSpec,
    function: str,
    kwargs: dict[str, Any],
    *,
    timeout: float,
    nodes: Collection[str] = (),
) -> Answers:
    """Call ``function`` on all nodes or those named; return node -> answer, None for silence.

    ``cmd`` is that of ``kvmha.salt_adapter.system_salt_master``. An answer that is an error is
    ``{"error": text}``. Texts are ``printable``: this is where they enter the master.
    ``timeout`` is the seconds after which Salt asks whether the job still runs; one that does is
    waited for. ``kwargs`` hold no document, but its digest: nodes whose pillar has another one
    read theirs anew and are asked again.
    """
    minions = {
        node.minion_id: node.name for node in cluster.nodes if not nodes or node.name in nodes
    }
    return call_by_ids(cmd, minions, function, kwargs, timeout=timeout)


def call_by_ids(
    cmd: Callable[..., Any],
    minions: Mapping[str, str],
    function: str,
    kwargs: dict[str, Any],
    *,
    timeout: float,
) -> Answers:
    """Do the same for ``minions``: their ids, each with the name under which it answers."""

    def call(minions: list[str], function: str, kwargs: dict[str, Any]) -> Mapping[str, Any]:
        returned = cmd(minions, function, kwarg=kwargs, timeout=int(timeout))
        return dict(returned)

    return _with_one_pillar(call, minions, function, kwargs)


def call_all_minions(
    cmd: Callable[..., Any],
    cluster: ClusterSpec,
    function: str,
    kwargs: dict[str, Any],
    *,
    nodes: Collection[str] = (),
    timeout: float = 0.0,
) -> dict[str, dict[str, Any]]:
    """Do the same where every answer counts: raise KvmhaError with the words of who did not.

    ``timeout`` is ``deadlines.answer`` unless it is longer.
    """
    seconds = timeout or cluster.deadlines.answer / 1000
    cmd = patient(cmd, cluster)
    returned = call_minions(cmd, cluster, function, kwargs, timeout=seconds, nodes=nodes)
    silent = answers.silent(returned)
    if wrong := [*silent, *answers.broken(returned)]:
        raise (Silent if silent else KvmhaError)("\n".join(texts(wrong)))
    return {node: answer for node, answer in returned.items() if answer is not None}


def patient(cmd: Callable[..., Any], cluster: ClusterSpec) -> Callable[..., Any]:
    """Return ``cmd`` for work that keeps a host busy, such as starting its VMs.

    Salt gives up a running job as soon as one ``saltutil.find_job`` is late. With this, a minion
    has at least ``deadlines.answer`` for that, whatever the master's ``gather_job_timeout`` is.
    """
    return partial(cmd, patience=cluster.deadlines.answer // 1000)


def call_minions_fast(
    publish: Callable[..., Iterable[Mapping[str, dict[str, Any]] | None]],
    cluster: ClusterSpec,
    function: str,
    kwargs: dict[str, Any],
    *,
    silent: float,
    clock: Callable[[], float],
    awaited: Awaited | None = None,
) -> Answers:
    """Call ``function`` on all nodes, and soon give up those that are silent.

    A node is given up that has not answered ``silent`` seconds after the last other one did, or
    as long again as that one took, if that is longer; when none answers, all are after three times
    ``silent``. So a busy cluster, where all are late, is not taken for a dead one, as it would be
    by asking after the job (``saltutil.find_job``): that takes a node as long as the answer.
    ``publish`` is given ids of minions, function and arguments, and yields what minions say as it
    comes, None at least once a second while nothing does; UNSIGNED is no answer yet. ``clock``
    tells seconds. Nodes that are ``awaited`` get three times ``silent``, too: those that may have
    more to do than the ones that have answered. While it names none, all are: a node that is out
    of service responds first, and knows nothing of the others.
    """

    def call(minions: list[str], function: str, kwargs: dict[str, Any]) -> Mapping[str, Any]:
        returned: dict[str, dict[str, Any]] = {}
        doubtful: dict[str, dict[str, Any]] = {}

        def patience(taken: float) -> float:
            answers = [_parse_return(answer) or {} for answer in returned.values()]
            missing = {cluster.name_of_minion(minion) for minion in {*minions} - {*returned}}
            busy = ({*awaited(answers)} or missing) if awaited else set()
            is_expected = not returned or missing & busy
            return max(3 * silent if is_expected else silent, taken if returned else 0)

        last = began = clock()
        for more in publish(minions, function, kwargs):
            if more and UNSIGNED in more.values():
                doubtful.update(more)
            elif more:
                returned.update(more)
                last = clock()
            if set(minions) <= returned.keys() or clock() - last > patience(last - began):
                break
        return doubtful | returned

    minions = {node.minion_id: node.name for node in cluster.nodes}
    return _with_one_pillar(call, minions, function, kwargs)


def _with_one_pillar(
    call: _Call,
    minions: Mapping[str, str],
    function: str,
    kwargs: dict[str, Any],
) -> Answers:
    """Return node -> answer; have those read their pillar anew that have not the master's."""
    returned = dict(call(list(minions), function, kwargs))
    outdated = [minion for minion in minions if _differs(_parse_return(returned.get(minion)))]
    if outdated:
        call(outdated, *_REFRESH)
        returned |= call(outdated, function, kwargs)
    return {name: _parse_return(returned.get(minion)) for minion, name in minions.items()}


def _differs(answer: dict[str, Any] | None) -> bool:
    """Tell whether a node says that its pillar is another one: as an error, or beside the rest."""
    errors = (answer or {}).get("errors")
    beside = errors.get("pillar", "") if isinstance(errors, Mapping) else ""
    return DIFFERS in f"{(answer or {}).get('error', '')}{beside}"


def _parse_return(returned: dict[str, Any] | None) -> dict[str, Any] | None:
    if not returned or "ret" not in returned:
        return None
    answer = printable.data(returned["ret"])
    if isinstance(answer, dict) and not returned.get("retcode"):
        return answer
    error = {"error": str(answer).removeprefix("ERROR: ")}
    return error | {"unsigned": True} if returned == UNSIGNED else error
