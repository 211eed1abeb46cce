"""The hosts' own verbs, when the master passes them on."""

from __future__ import annotations

from kvmha.calls.system_node_calls import NodeContext, acts, looks
from kvmha.command import system_cluster, system_poweroff
from kvmha.notifications.system_outbox import ROOT


@looks
def plan_poweroff(here: NodeContext, seconds: int) -> tuple[str, ...]:
    """Do what ``kvmha poweroff --test`` does on this host."""
    return tuple(system_poweroff.preview(here.runner, here.node, seconds))


@acts
def poweroff(here: NodeContext, seconds: int) -> tuple[str, ...]:
    """Do what ``kvmha poweroff --yes`` does on this host."""
    return tuple(system_poweroff.begin(here.runner, ROOT, here.node, seconds))


@acts
def continue_without(here: NodeContext, hosts: tuple[str, ...], is_off: bool) -> tuple[str, ...]:
    """Do what ``kvmha continue-without`` does on this host."""
    return tuple(
        system_cluster.continue_without(here.runner, here.node, hosts, here.tell, is_off=is_off)
    )
