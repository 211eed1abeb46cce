"""What a change makes the cluster do: the actions it causes, as prices and as sentences."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Change, Disruption
from kvmha.stack.host import link_faults
from kvmha.stack.pacemaker.cib.about import object_id
from kvmha.stack.pacemaker.format_crm_simulate import Action
from kvmha.stack.resources.retry import RETRY
from kvmha.stack.resources.storage_watch import WATCH
from kvmha.stack.resources.transition.services import Service

# A recovery is of something that has failed already: nothing that works is interrupted.
_KEEPS_RUNNING = ("start", "promote", "reload")
_COST = {
    "start": Disruption.NONE,
    "promote": Disruption.NONE,
    "recover": Disruption.NONE,
    "migrate": Disruption.RELOAD,
    "reload": Disruption.RELOAD,
}
_TEXT = {
    "start": "{resource} starts on {target}",
    "stop": "{resource} stops on {source}",
    "restart": "{resource} restarts on {target}",
    "move": "{resource} stops on {source} and starts on {target}",
    "migrate": "{resource} migrates live from {source} to {target}",
    "reload": "{resource} reloads its parameters on {target}",
    "promote": "{resource} is promoted on {target}",
    "demote": "{resource} is demoted on {target}",
    "re-promote": "{resource} is demoted and promoted again on {target}",
    "recover": "{resource} has failed on {source} and starts again on {target}",
}
_ANYWAY = "would happen anyway: "
_NODE_TEXT = {
    "reboot": "{source} is fenced: its power is cut, then it boots",
    "off": "{source} is fenced: its power is cut and stays off",
    "on": "{source} is unfenced: it gets access to shared devices, its power is not touched",
    "shutdown": "{source} leaves the cluster as requested",
}


@immutable
class Consequence:
    """An action of the cluster; ``anyway`` when it would come without the change, too."""

    action: Action
    anyway: bool = False

    @property
    def cost(self) -> Disruption:
        """What the change costs by it. Words of later releases count as interruptions."""
        action = self.action
        if self.anyway or (action.of_node and not action.fencing):
            return Disruption.NONE
        if action.fencing:  # of a guest node its VM is restarted, not a host
            return Disruption.RESOURCE_RESTART if action.resource else Disruption.CLUSTER_STOP
        cost = _COST.get(action.verb, Disruption.RESOURCE_RESTART)
        return min(cost, Disruption.RELOAD) if _is_harmless(action) else cost


def _is_harmless(action: Action) -> bool:
    """Return True for the restart of a fencing resource or of the watch; a stop is not harmless."""
    if action.resource == link_faults.WATCH:  # it stops when no VM has an uplink any more
        return True
    if action.is_reservation:  # it stops when the fast failover is turned off, and SBD remains
        return True
    return (action.fencer or action.resource in (WATCH, RETRY)) and bool(action.target)


def compare(after: Iterable[Action], before: Iterable[Action]) -> tuple[Consequence, ...]:
    """Return the actions ``after`` a change, told from those that come without it (``before``)."""
    anyway = Counter(_identity(action) for action in before)
    consequences = []
    for action in after:
        known = anyway[_identity(action)] > 0
        anyway[_identity(action)] -= known
        consequences.append(Consequence(action, known))
    return tuple(consequences)


def _identity(action: Action) -> Action:
    return replace(action, reason="")


# --- text --------------------------------------------------------------------------------------


def lines(consequences: Iterable[Consequence]) -> tuple[str, ...]:
    """Return a sentence for each consequence, the worst first; what comes anyway is last.

    The same action on several nodes is one sentence.
    """
    groups: dict[Consequence, list[Action]] = {}
    for consequence in sorted(consequences, key=lambda item: (item.anyway, -item.cost)):
        action = replace(consequence.action, reason=consequence.action.plain_reason())
        alike = (
            action if action.of_node or _moves(action) else replace(action, source="", target="")
        )
        groups.setdefault(replace(consequence, action=alike), []).append(action)
    return tuple(
        _ANYWAY * consequence.anyway + sentence(actions) for consequence, actions in groups.items()
    )


def sentence(actions: Sequence[Action]) -> str:
    """Return what ``actions``, which differ in their nodes alone, do."""
    action = actions[0]
    if action.of_node:
        template = _NODE_TEXT.get(action.verb, "{source}: Pacemaker plans {verb!r}")
        if action.resource and action.fencing:
            template = "guest node {source} is fenced: {resource} is stopped"
    elif action.verb == "promote" and not action.source:
        template = "{resource} starts on {target} and is promoted"
    elif action.verb == "recover" and not _moves(action):
        template = "{resource} has failed on {source} and restarts there"
    else:
        template = _TEXT.get(action.verb, "{resource}: Pacemaker plans {verb!r} on {target}")
    text = template.format(
        resource=action.resource,
        verb=action.verb,
        source=", ".join(dict.fromkeys(item.source for item in actions)),
        target=", ".join(dict.fromkeys(item.target for item in actions)),
    )
    if action.next_role and action.verb not in ("promote", "demote"):
        text += f" as {action.next_role}"
    if _is_harmless(action) and action.verb != "start":
        text += ", which interrupts no VM"
    return f"{text} ({action.reason})" if action.reason else text


def impact(consequences: Iterable[Consequence], services: Mapping[str, Service]) -> tuple[str, ...]:
    """Return a sentence for each host that is fenced, and each service that moves or stops.

    A host is named though it would be fenced anyway: the change may bring the device for it.
    ``services`` are the VMs and addresses, by their resources.
    """
    sentences = []
    for consequence in consequences:
        action = consequence.action
        service = services.get(action.resource)
        if action.of_node and action.fencing and not action.resource:
            sentences.append(_ANYWAY * consequence.anyway + sentence([action]))
        elif consequence.anyway or not service or action.verb in _KEEPS_RUNNING:
            continue
        elif action.verb == "migrate":
            sentences.append(sentence([replace(action, resource=service.name, reason="")]))
        else:
            sentences.append(service.away(action.target) if action.target else service.stops())
    return tuple(dict.fromkeys(sentences))


def _moves(action: Action) -> bool:
    return bool(action.source and action.target) and action.source != action.target


# --- prices ------------------------------------------------------------------------------------


def with_costs(
    changes: Iterable[Change],
    consequences: Iterable[Consequence],
    about: Mapping[str, Collection[str]],
    owners: Mapping[str, str],
) -> tuple[Change, ...]:
    """Return ``changes`` with the disruption that the simulation shows, and whom that hits.

    A change of an object that is ``about`` a resource ({id: resources}) bears what happens to it.
    What no change is about (a fenced node, a resource that moves because of an option) is borne by
    all of them. ``owners`` names the VM of a resource that serves one VM alone: what happens to it
    happens to that VM.
    """

    def victim(resource: str) -> str:
        return owners.get(resource, vm_name_of(resource))

    listed = list(changes)
    subjects = [set(map(victim, about.get(object_id(change.address), ()))) for change in listed]
    for consequence in consequences:
        name = victim(consequence.action.resource) or consequence.action.source
        borne = [place for place, names in enumerate(subjects) if name in names]
        for place in borne or range(len(listed)):
            listed[place] = listed[place].hitting(name, consequence.cost)
    return tuple(listed)
