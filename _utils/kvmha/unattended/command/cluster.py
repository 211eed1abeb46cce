"""``kvmha start`` and ``kvmha continue-without``."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache

from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.rule_helpers import known
from kvmha.observing.problems import waiting
from kvmha.stack.corosync import format_tools
from kvmha.stack.corosync.corosync import cancel_wait_for_all
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.format_crm_mon import ClusterState
from kvmha.stack.resources import standby
from kvmha.stack.services import cluster_services
from kvmha.unattended import poweroff_request

_SECONDS = 600


def require_status(runner: Runner) -> ClusterState:
    """Return Pacemaker's status; raise KvmhaError if it does not run here."""
    status = pacemaker.status(runner)
    if not status["running"]:
        hint = (
            "after a boot, wait some minutes, and see journalctl -b -u sbd -u corosync; "
            "if the cluster was stopped: kvmha start --yes"
        )
        raise KvmhaError(pacemaker.NOT_RUNNING_HERE, hint=hint)
    return status


def obstacle(runner: Runner, node: str, status: ClusterState) -> str:
    """Return why no VM can start, with the next step; nothing if they can."""
    if node in poweroff_request.requests(status):
        return f"the cluster is powering off (hint: journalctl -u {poweroff_request.UNIT})"
    if not status["quorate"]:
        if absent := _awaited(runner, status):
            return str(waiting.problem(node, absent))
        return f"{node} has no quorum yet (hint: start more hosts; see corosync-quorumtool -s)"
    if status["options"].get("stop_all_resources"):
        return "the cluster is stopped (hint: kvmha start --yes)"
    return ""


def _awaited(runner: Runner, status: ClusterState) -> list[str]:
    """Return the absent nodes, if the others would have quorum but for ``wait_for_all``."""
    names = {node["id"]: name for name, node in status["nodes"].items()}
    votes = format_tools.quorum(runner.run(["corosync-quorumtool", "-s"], ok=None).stdout, names)
    if (
        votes
        and not votes.quorate
        and waiting.waits_for_all(votes.flags, votes.votes, votes.needed)
    ):
        return [name for name in status["nodes"] if name not in votes.members]
    return []


def start(runner: Runner, node: str, tell: Callable[[str], None]) -> list[str]:
    """Undo ``kvmha.stop`` on this host; let the VMs start once there is quorum."""
    tell("starting the cluster services")
    cluster_services.release(runner)
    runner.run(["systemctl", "start", "--no-block", "pacemaker"])
    tell_once = cache(tell)

    def missing() -> str:
        status = pacemaker.status(runner)
        if reason := "" if status["quorate"] else obstacle(runner, node, status):
            tell_once(reason)
        return reason

    eventually(missing, timeout=_SECONDS, interval=2)
    standby.apply(runner, standby.stop_all(False), tell=tell)
    return ["the cluster is running; see: kvmha vms"]


def continue_without(
    runner: Runner, node: str, hosts: Sequence[str], tell: Callable[[str], None], *, is_off: bool
) -> list[str]:
    """Stop waiting for ``hosts``, and wait until they are fenced; ``is_off`` replaces that."""
    status, names = require_status(runner), ", ".join(hosts)
    for host in hosts:
        if host not in status["nodes"]:
            raise Refused(f"the cluster has no host {host!r}", hint=known(host, [*status["nodes"]]))
        if host == node or status["nodes"][host]["online"]:
            raise Refused(f"{host} is a member of the cluster", hint="kvmha vms")
    if not status["quorate"]:
        if set(hosts) != set(_awaited(runner, status)):
            raise Refused(obstacle(runner, node, status))
        cancel_wait_for_all(runner)
    tell(f"waiting until {names} counts as fenced")
    hint = f"make sure that {names} is off, then: kvmha continue-without {' '.join(hosts)} --is-off"

    def missing() -> str:
        now = require_status(runner)
        if not now["quorate"]:
            return f"{node} has no quorum"
        nodes = now["nodes"]
        unclean = [host for host in hosts if nodes[host]["unclean"] and not nodes[host]["online"]]
        for host in unclean:
            if is_off:
                runner.run(["stonith_admin", f"--confirm={host}"])
            elif any(
                (event.get("target"), event.get("status")) == (host, "failed")
                for event in now["fencing_history"]
            ):
                raise KvmhaError(f"the fencing of {host} has failed, so no VM starts", hint=hint)
        return "; ".join(f"{host} is not fenced" for host in unclean)

    try:
        eventually(missing, timeout=_SECONDS, interval=2)
    except TimedOut as error:
        raise TimedOut(error.message, hint=hint) from None
    return [f"the cluster continues without {names}, which joins when it boots; see: kvmha vms"]
