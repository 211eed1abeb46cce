"""Changes the agent or the parameters of running VMs and mounts, without a restart."""

from __future__ import annotations

import time
from collections.abc import Callable

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import patch as cib_patch
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pacemaker.cib.marks import HOLD
from kvmha.stack.pacemaker.live_cib import TOO_OLD
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.transition.transition import BUSY_SECONDS, TRIES, plain, transition

_HOLD_SECONDS, _HOLD_SECONDS_PER_VM = 180, 3
_CHECK_SECONDS = 120.0

# Runs in its own session, so that it finishes even if the job is killed. If this host dies, the
# holds (``is-managed=false``) stay until they expire. Arguments: the XPath of the holds, then each
# resource with the XPath of its history. The first wait is for the monitors to be cancelled.
_SWITCH = """
trap '' PIPE
holds=$1
shift
cibadmin --patch --xml-pipe || exit
crm_resource --wait --timeout=30s > /dev/null 2>&1
while [ $# -gt 0 ]; do
    crm_resource --refresh --resource "$1" > /dev/null || exit
    while cibadmin --query --xpath "$2" > /dev/null 2>&1; do sleep 0.2; done
    shift 2
done
crm_resource --wait > /dev/null || exit
cibadmin --delete-all --force --xpath "$holds"
"""


def apply(runner: Runner, desired: DesiredCib, on_progress: Callable[[str], None]) -> None:
    """Apply the agent and parameter changes in ``desired`` that need no restart of the resource.

    Also finishes an earlier change of this kind that was interrupted. Before a resource gets one of
    kvmha's agents, every node must have that agent installed. Otherwise KvmhaError is raised, and
    no agent is changed.
    """
    for _ in range(TRIES):
        pacemaker.settle(runner, BUSY_SECONDS, on_progress)
        text = pacemaker.require_cib(runner)
        edited = switch.edit(text, desired)
        if not edited.switched:
            return
        for kind in switch.new_agents(cib.parse(text), edited):
            _require_agent(runner, kind)
            pacemaker.settle(runner, BUSY_SECONDS, on_progress)
        on_progress(f"changing {', '.join(edited.switched)} without a restart")
        run(runner, desired)
    raise KvmhaError(f"the CIB was changed by other clients {TRIES} times")


def _require_agent(runner: Runner, kind: str) -> None:
    """Raise KvmhaError unless a probe finds kvmha's agent ``kind`` on every cluster member.

    A node without the agent would report the resources as stopped, and they could start twice.
    """
    now = time.time()
    answers: dict[str, bool | None] = {}

    def silent() -> str:
        answers.update(switch.has_agent(cib.parse(pacemaker.require_cib(runner)), kind, now))
        nodes = ", ".join(node for node, answer in answers.items() if answer is None)
        return nodes and f"Pacemaker has not probed kvmha's resource agent on {nodes}"

    transition(runner, plain(runner, "probe", lambda root: switch.add_check(root, kind, now)))
    try:
        eventually(silent, timeout=_CHECK_SECONDS, interval=0.5)
    finally:
        transition(runner, plain(runner, "end the probe", switch.remove_checks))
    if missing := [node for node, answer in answers.items() if not answer]:
        raise KvmhaError(
            f"kvmha's {kind} agent is missing on {', '.join(missing)}: nothing was switched to it",
            hint="salt-run kvmha.deploy installs it on all nodes first",
        )


def run(runner: Runner, desired: DesiredCib) -> None:
    """Unmanage the resources, change their definitions, reprobe them, and manage them again.

    Does nothing if the CIB changes between reading and patching it.
    """
    base = pacemaker.require_cib(runner)
    send(runner, base, switch.edit(base, desired))


def send(runner: Runner, base: str, edited: switch.Edited) -> bool:
    """Apply ``edited`` while the resources are unmanaged, then reprobe and manage them again.

    Returns False, with nothing changed, if the CIB has changed since ``base``.
    """
    root = cib.parse(base)
    seconds = _HOLD_SECONDS + _HOLD_SECONDS_PER_VM * len(edited.switched)
    switch.begin(root, edited, time.time() + seconds)
    arguments = [f"//meta_attributes[starts-with(@id, '{HOLD}')]"]
    for resource in edited.switched:
        arguments += [resource, switch.history(root, resource)]
    detached = ["setsid", "--fork", "--wait", "timeout", str(seconds), "sh", "-c", _SWITCH, "sh"]
    done = runner.run(
        [*detached, *arguments],
        stdin=cib_patch.between(base, xml_text.text_of(root)),
        ok=(0, TOO_OLD),
        timeout=seconds + 10,
        hint="salt-run kvmha.deploy continues the change",
    )
    return done.returncode == 0
