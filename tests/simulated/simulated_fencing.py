"""SBD and the fence devices of a simulated node. The CIB is changed by the real code."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import patch

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.operations.cluster.fencing_change import on_node
from kvmha.stack.disks.format_sbd import Header, Timeouts
from kvmha.stack.fencing import desired_sbd
from kvmha.stack.fencing import sbd as fencing_sbd
from kvmha.stack.fencing import setup as fencing_setup
from kvmha.stack.fencing.desired_disk_change import SbdSetup
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.resources import desired
from kvmha.stack.resources.fencing import RESERVATION_ID
from kvmha.stack.services import desired_restarts
from tests.simulated import cib_tools, sbd_model
from tests.simulated.simulated_node import Answer, Node, state_result

_HEADER = Header(Timeouts(15, 30), 255, 512, "")


class NodeWithFencing(Node):
    """A node on whose SAN every disk has an SBD header."""

    @property
    def _context(self) -> NodeContext:
        return NodeContext(Runner(), self.spec, self.host.name)

    @property
    def _fencing(self) -> DesiredCib:
        agent = sbd_model.fencing_of(self.cluster.cib)[0] or "external/sbd"
        return desired.build(self.spec, agent, "fencing")

    @property
    def _has_changed(self) -> bool:
        """Whether the scenario is about fencing; for the others, a plan takes too long."""
        return self.spec.fencing != self.cluster.first_fencing or RESERVATION_ID in self.cluster.cib

    def _read(self, disk: str) -> tuple[Header, dict[str, str]]:
        if disk in self.host.sbd.dead:
            raise KvmhaError(f"{disk} cannot be read: Input/output error")
        hosts, device = self.cluster.hosts.values(), sbd_model.device(disk)
        return _HEADER, {host.name: "clear" for host in hosts if device in host.sbd.slots}

    @contextmanager
    def _as_host(self) -> Iterator[None]:
        sbd, runs = self.host.sbd, self.host.pacemaker
        with (
            patch.object(fencing_setup, "watched", lambda: sbd.watched if runs else None),
            patch.object(fencing_setup, "written", lambda _: sbd.written),
            patch.object(fencing_sbd, "read_header", self._read),
            patch.object(fencing_sbd, "is_watched", sbd.watched.__contains__),
            patch.object(on_node, "_desired", lambda _: self._fencing),
        ):
            yield

    def _edit(self, wanted: DesiredCib) -> Plan:
        text, changes, _ = merge.edit(self.cluster.cib, wanted)
        self.cluster.cib = cib_tools.canonical(text)
        self.cluster.settle()
        return Plan(changes)

    # The steps of every deployment

    def kvmha_observe__node(self, **kwargs: Any) -> Answer:
        seen = super().kvmha_observe__node(**kwargs)
        return seen | {"disks": self._with_sbd_disks(seen["disks"])}

    def kvmha_observe__plan(self, **_: Any) -> Answer:
        seen, setup = super().kvmha_observe__plan(), to_dict(self.fencing_change__observe())
        return seen | {"sbd_setup": setup, "devices": self._with_sbd_disks(seen["devices"])}

    def _with_sbd_disks(self, recorded: Answer) -> Answer:
        disk = {"kind": "block", "size": 16 << 20}
        return dict.fromkeys(self.spec.fencing.disks, disk) | recorded

    def sbd__plan(self, **_: Any) -> Answer:
        old, new = ";".join(self.host.sbd.written), ";".join(self.spec.fencing.disks)
        cost = desired_restarts.STOP if self.host.running else Disruption.NONE
        change = Change.between("sysconfig:/etc/default/sbd:SBD_DEVICE", old, new, cost)
        if not self.spec.fencing.sbd:
            change = Change.between("service:sbd", "enabled", "disable")
            return Plan((change,) if self.host.sbd.is_enabled else ()).to_dict()
        return Plan((change,) if old != new else ()).to_dict()

    def _configure_sbd(self) -> Answer:
        done = self.sbd__plan()
        self.host.sbd.is_enabled = bool(self.spec.fencing.sbd)
        if self.spec.fencing.sbd:
            self.host.sbd.written = self.spec.fencing.disks
        self.cluster.check()  # the other nodes may never follow
        return done

    def sls_configured(self) -> Answer:
        return super().sls_configured() | state_result("sbd", self._configure_sbd())

    def kvmha__restart_plan(self, **_: Any) -> Answer:
        running = desired_sbd.settings(self.spec) | {"SBD_DEVICE": ";".join(self.host.sbd.watched)}
        if not (
            self.host.running and (changes := tuple(desired_restarts.of_sbd(self.spec, running, 0)))
        ):
            return super().kvmha__restart_plan()
        impact = desired_restarts.impact(self.spec, self.host.name, list(self.host.domains))
        return Plan(changes, self.host.name, impact=impact).to_dict()

    def pacemaker__plan(self, **kwargs: Any) -> Answer:
        if not self._has_changed:
            return super().pacemaker__plan(**kwargs)
        return Plan(merge.edit(self.cluster.cib, self._fencing)[1]).to_dict()

    def rolling_restart__plan_shorter_wait(self) -> Plan:
        return Plan()

    def sls_fencing(self) -> Answer:
        done = self._edit(self._fencing) if self._has_changed else Plan()
        return super().sls_fencing() | state_result("cib", done.to_dict())

    # The steps of a change

    def fencing_change__observe(self) -> SbdSetup | None:
        with self._as_host(), patch.object(os.path, "realpath", sbd_model.device):
            return fencing_setup.observe(self.spec, "", self.cluster.cib)

    def fencing_change__try_devices(self) -> dict[str, str]:
        """A device lists the hosts that cannot reach it."""
        return {
            it.name: "monitor failed" if self.host.name in it.params.get("cut_off", "") else ""
            for it in self.spec.fencing.devices
        }

    def fencing_change__prepare_disks(self, disks: list[str]) -> Plan:
        for host in self.cluster.hosts.values():
            host.sbd.allocate(tuple(disks))
        return Plan()

    def fencing_change__require_slots(self, disks: list[str]) -> None:
        with self._as_host():
            on_node.require_slots(self._context, disks)

    def fencing_change__require_watchers(self) -> None:
        with self._as_host():
            on_node.require_watchers(self._context)

    def fencing_change__set_bridge(self, disks: list[str]) -> None:
        with self._as_host():
            on_node.set_bridge(self._context, disks)

    def fencing_change__remove_resource(self) -> Plan:
        with self._as_host():
            return on_node.remove_resource(self._context)

    def fencing_change__switch_stopped(self) -> Plan:
        assert not self.cluster.members
        with self._as_host():
            in_cib = self._edit(on_node._final(self._context))
        return Plan.joined([in_cib, Plan.from_dict(self._configure_sbd())])

    def fencing_change__release(self) -> None:
        self.host.held = False
