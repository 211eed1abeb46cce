"""What the cluster would do with a CIB: Pacemaker's own scheduler is asked, by crm_simulate(8)."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from kvmha.core import files, limits, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Result, Runner
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pacemaker.cib.marks import TARGETS
from kvmha.stack.resources.domains import AGENTS, configs
from kvmha.stack.resources.transition import consequences, hanging, services, steering
from kvmha.stack.resources.transition.proposal import Proposal

# Prints the same actions as --simulate, which carries them out in memory beside: that takes longer,
# and aborts where a node is just joining.
_PLAN, _CARRY_OUT = "--run", "--simulate"
# Actions are left over that wait for what never comes, such as one of a set of which none can run.
_LEFT_OVER = 1
# What --node-fail and --node-down write. Pacemaker 3.0.0 prints no actions after them as XML.
_FAILED = {"in_ccm": "false", "crmd": "offline"}
_DOWN = {**_FAILED, "join": "down", "expected": "down"}
_UP = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
# A node's `crmd` while it is no member; else `online` or, in later releases, the time since when.
_AWAY = ("", "offline", "0")


def simulate(runner: Runner, text: str) -> Any:
    """Return what the cluster would do with the CIB in ``text``: the root of crm_simulate's XML.

    Raises KvmhaError where that cannot be had: the CIB has faults or is of a later release, the
    program does not end in time, or prints what is no simulation.
    """
    return _run_simulation(runner, text, [_PLAN])


def with_failed(text: str, node: str) -> str:
    """Return the CIB in ``text`` as it is right after ``node`` has died."""
    return _with_state(text, node, _FAILED)


def with_down(text: str, node: str) -> str:
    """Return the CIB in ``text`` as it is when ``node`` is off, and known to be."""
    return _with_state(text, node, _DOWN)


def with_up(text: str, node: str) -> str:
    """Return the CIB in ``text`` as it is when ``node`` has joined."""
    root = cib.parse(text)
    for request in root.xpath("status/*[@uname=$node]//nvpair[@name='shutdown']", node=node):
        request.getparent().remove(request)
    return _with_state(xml_text.text_of(root), node, _UP)


def _with_state(text: str, node: str, state: Mapping[str, str]) -> str:
    root = cib.parse(text)
    for element in root.iterfind("status/node_state"):
        if element.get("uname") == node:
            element.attrib.update(state)
            if state is _DOWN:
                del element[:]  # nothing runs there
    return xml_text.text_of(root)


def played(runner: Runner, text: str) -> str:
    """Return the CIB in ``text`` as it is when the cluster has done what it would do now."""
    return rehearsed(runner, text)[1]


def rehearsed(runner: Runner, text: str) -> tuple[Any, str]:
    """Return the results of ``simulate`` and ``played``, for one run of the scheduler."""
    with tempfile.TemporaryDirectory(prefix="kvmha-") as folder:
        options = [_CARRY_OUT, f"--save-output={folder}/cib.xml"]
        root = _run_simulation(runner, text, options, ok=(0, _LEFT_OVER))
        return root, files.read(f"{folder}/cib.xml", limits.CIB) or text


def explained(runner: Runner, text: str) -> Any:
    """Return a simulation with the scheduler's scores, carried out where that is possible."""
    options = ["--show-scores", "--show-utilization"]
    try:
        return _run_simulation(runner, text, [_CARRY_OUT, *options], ok=(0, _LEFT_OVER))
    except KvmhaError:
        return _run_simulation(runner, text, [_PLAN, *options])


def _run_simulation(
    runner: Runner, text: str, options: Sequence[str], ok: Sequence[int] = (0,)
) -> Any:
    argv = ["crm_simulate", "--xml-pipe", "--output-as=xml", *options]
    done = runner.run(argv, ok=None, stdin=text)
    if done.returncode not in ok:
        raise CommandFailed(argv, done.returncode, _error_message(done))
    root = crm_simulate.parse(done.stdout)
    sees_none = root.find("cluster_status/nodes/node") is None
    if sees_none and cib.parse(text).find("configuration/nodes/node") is not None:
        raise KvmhaError(
            "crm_simulate sees no nodes: the CIB needs a newer Pacemaker than this node has"
        )
    return root


def _error_message(done: Result) -> str:
    """Return the program's own words of an error: they are in the XML, or the last line."""
    try:
        root = xml_text.parse(done.stdout, "the output of crm_simulate")
    except KvmhaError:
        return done.output.rpartition("\n")[2]
    status = root.find("status")
    message = "" if status is None else status.get("message", "")
    return ": ".join(filter(None, [message, root.findtext("status/errors/error")]))


def propose(
    runner: Runner, base: str, change: Callable[[Any], object], *, only: tuple[str, ...] = ()
) -> Proposal:
    """Return the ``preview`` of the edit that ``change`` makes to the root of the CIB ``base``."""
    root = cib.parse(base)
    change(root)
    return preview(runner, base, xml_text.text_of(root), only=only)


def preview(runner: Runner, base: str, new: str, *, only: tuple[str, ...] = ()) -> Proposal:
    """Return what the cluster would do with the CIB ``new`` in place of ``base``, without a plan.

    One program, two where there are actions. Raises KvmhaError as ``simulate`` does; where only
    ``base`` cannot be simulated, every action counts as caused by the change. A change that may run
    beside another job names the ``only`` resources whose targets it deletes. Raises Refused for a
    change that would stop something whose storage hangs.
    """
    result, old = simulate(runner, _unblocked(new)), cib.parse(base)
    before = crm_simulate.running(result.find("cluster_status"))
    # The targets of a killed job would hide moves until they are deleted.
    places = {name: nodes for name, nodes in before.items() if not only or name in only}
    if TARGETS[1] in base and steering.drop_reached(root := cib.parse(new), old, places):
        new = xml_text.text_of(root)
        result = simulate(runner, _unblocked(new))
    actions = crm_simulate.actions(result)
    try:
        anyway = crm_simulate.actions(simulate(runner, _unblocked(base))) if actions else ()
    except KvmhaError:
        anyway = ()
    expected = consequences.compare(actions, anyway)
    hanging.refuse_stops(runner, old, expected, before)
    return Proposal(
        new,
        expected=expected,
        before=before,
        after=crm_simulate.expected(result),
        services=services.of_cib(old),
        only=only,
    )


def _unblocked(text: str) -> str:
    if 'operation="migrate_to"' not in text:  # spares the parsing of a large CIB
        return text
    root = cib.parse(text)
    history.unblock(root)
    return xml_text.text_of(root)


def _members(root: Any) -> list[str]:
    states = root.iterfind("status/node_state")
    return sorted(state.get("uname", "") for state in states if state.get("crmd", "") not in _AWAY)


def losses(runner: Runner, text: str) -> dict[str, list[str]]:
    """Return, for each node of the CIB in ``text`` that is up, the VMs that would not run without.

    What does not run anyway does not count. It heeds all the scheduler does: utilization,
    constraints, priorities, nodes that are in standby. One program, and one for each node that
    is up. Raises KvmhaError as ``simulate`` does, and if the simulation omits a VM of the CIB.
    """
    root = cib.parse(text)
    nodes = _members(root)
    if not nodes:
        return {}
    with_all = simulate(runner, text)
    if unseen := configs(root).keys() - crm_simulate.resources_of_agent(with_all, AGENTS):
        raise KvmhaError(
            f"crm_simulate does not list {', '.join(sorted(unseen))} as VMs",
            hint="check the configuration with crm_verify --live-check; if it is valid, report "
            "this with the output of crm_simulate --live-check --output-as=xml",
        )
    running = crm_simulate.expected_of(with_all, AGENTS)
    return {
        node: sorted(
            running - crm_simulate.expected_of(simulate(runner, with_down(text, node)), AGENTS)
        )
        for node in nodes
    }


def notes(losses: Mapping[str, Sequence[str]]) -> list[str]:
    """Return what ``losses`` found as a line for each node, one line where all is well."""
    lines = [
        f"without {node} no node can run {', '.join(vms)} (hint: add capacity, or relax strict "
        "placement rules)"
        for node, vms in losses.items()
        if vms
    ]
    return lines or (["every VM can still run if any one node is lost"] if losses else [])
