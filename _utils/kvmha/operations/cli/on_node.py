"""The hosts' own verbs, when the master passes them on."""

from __future__ import annotations

from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.notifications.outbox import ROOT
from kvmha.unattended.command import cluster
from kvmha.unattended.command import poweroff as command_poweroff


@looks
def plan_poweroff(here: NodeContext, seconds: int) -> tuple[str, ...]:
    """Do what ``kvmha poweroff --test`` does on this host."""
    return tuple(command_poweroff.preview(here.runner, here.node, seconds))


@acts
def poweroff(here: NodeContext, seconds: int) -> tuple[str, ...]:
    """Do what ``kvmha poweroff --yes`` does on this host."""
    return tuple(command_poweroff.begin(here.runner, ROOT, here.node, seconds))


@acts
def continue_without(here: NodeContext, hosts: tuple[str, ...], is_off: bool) -> tuple[str, ...]:
    """Do what ``kvmha continue-without`` does on this host."""
    return tuple(cluster.continue_without(here.runner, here.node, hosts, here.tell, is_off=is_off))
