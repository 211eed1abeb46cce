"""A cluster as data: hosts, one CIB and a clock. Pacemaker's scheduler decides what moves."""

from __future__ import annotations

import functools
from dataclasses import dataclass, field, replace
from typing import Any

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import Fencing
from kvmha.model.vms import Vm
from kvmha.stack.corosync import format_conf
from kvmha.stack.pacemaker import format_crm_mon, format_crm_simulate
from kvmha.stack.pacemaker.cib import document, history, merge, settings
from kvmha.stack.pacemaker.cib.history import KEEP
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.resources.transition import simulation as transition_simulation
from tests.simulated import cib_tools, sbd_model
from tests.simulated.corosync_settings import Settings, conf_of

# Seconds, roughly as in the lab.
_REACTION, _FENCING, _SHUTDOWN, _BOOT = 5, 60, 5, 90
REFUSAL = "unable to connect to server: No route to host"


class Violation(BaseException):
    """An invariant is broken. No handler in a job can swallow it."""


@functools.cache
def status_of(cib: str) -> dict[str, Any]:
    """Return ``crm_mon``'s view of ``cib``."""
    return format_crm_mon.parse(cib_tools.monitor(cib).stdout)


def files_of(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return the paths of the disks and the XML of ``vm``."""
    folder = spec.folder_of(vm)
    return [f"{folder}/{name}" for name in (*(disk.file for disk in vm.disks), f"{vm.name}.xml")]


@dataclass
class Host:
    """``written`` is on its disk, ``running`` in its corosync; None if there is none."""

    name: str
    written: Settings | None
    running: Settings | None = None
    pacemaker: bool = False
    held: bool = False
    switching: bool = False
    network_work: int | None = None  # seconds
    is_on: bool = True
    boots: int = 1
    domains: set[str] = field(default_factory=set)
    defined: set[str] = field(default_factory=set)  # in libvirt, outside of the cluster
    lacks: list[str] = field(default_factory=list)  # packages
    updates: list[str] = field(default_factory=list)
    needs_reboot: bool = False
    update_fails: bool = False
    migrations_fail: bool = False
    cannot_be_fenced: bool = False
    pauses_backups: bool = False
    tasks: dict[str, str] = field(default_factory=dict)  # VM -> kind
    nowayout: str = ""
    timer_settings: str | None = None  # only deployments of single VMs write them
    paused: set[str] = field(default_factory=set)  # VMs that are paused whenever they are here
    starting: set[str] = field(default_factory=set)  # VMs whose start here does not end
    cannot_start: set[str] = field(default_factory=set)
    sbd: sbd_model.Sbd = field(default_factory=sbd_model.Sbd)


@dataclass
class Cluster:
    """``files`` are on the shared storage. ``agenda`` is what will happen: (time, method, host)."""

    hosts: dict[str, Host]
    cib: str
    files: list[str] = field(default_factory=list)
    time: float = 0.0
    agenda: list[tuple[float, str, str]] = field(default_factory=list)
    log: list[str] = field(default_factory=list)
    stopped: list[str] = field(default_factory=list)  # the VMs that were shut down
    hung: set[str] = field(default_factory=set)  # guests without a heartbeat
    test_files: dict[str, str] = field(default_factory=dict)  # of the validation, by host
    storage_reports: dict[str, str] = field(default_factory=dict)  # of storage-watch, by host
    first_fencing: Fencing | None = None

    @classmethod
    def deployed(cls, spec: ClusterSpec, key: bytes) -> Cluster:
        """Return the cluster of ``spec``, with all of its VMs running."""
        wanted = resources_desired.build(spec, "external/sbd")
        root = document.parse(merge.edit(document.EMPTY, wanted)[0])
        root.set("validate-with", "none")  # loading the schema takes longer than all the rest
        options = root.find("configuration/crm_config")  # as Pacemaker does where sbd runs
        settings.put(options, "cluster_property_set", "have-watchdog", "true")
        for node in spec.nodes:
            root.find("configuration/nodes").append(E.node(id=str(node.id), uname=node.name))
            root.find("status").append(E.node_state(id=str(node.id), uname=node.name))
        written = Settings(conf_of(spec), key)
        hosts = {node.name: Host(node.name, written) for node in spec.nodes}
        files = [path for vm in spec.vms for path in files_of(spec, vm)]
        cluster = cls(hosts, xml_text.text_of(root), files, first_fencing=spec.fencing)
        for name, host in hosts.items():
            host.sbd.written = spec.fencing.disks
            cluster.start(name)
        cluster.settle()
        return cluster

    @property
    def members(self) -> list[Host]:
        """The hosts whose corosync runs."""
        return [host for host in self.hosts.values() if host.running]

    @property
    def expected_votes(self) -> int:
        """The votes of all nodes that the members know."""
        confs = (host.running.conf for host in self.members if host.running)
        return max((len(format_conf.nodes(conf)) for conf in confs), default=0)

    @property
    def needed_votes(self) -> int:
        """The votes that make quorum; kvmha sets ``two_node`` for two nodes."""
        return 1 if self.expected_votes == 2 else self.expected_votes // 2 + 1

    @property
    def is_quorate(self) -> bool:
        """Whether the members have quorum."""
        return len(self.members) >= self.needed_votes

    def active_on(self, name: str) -> list[str]:
        """Return the resources that are active on the host ``name``."""
        return [item["id"] for item in status_of(self.cib)["resources"] if name in item["nodes"]]

    def start(self, name: str) -> None:
        """Start corosync and Pacemaker. A new cluster does not know what the absent are doing."""
        host = self.hosts[name]
        if not any(other.pacemaker for other in self.hosts.values()):
            for other in self.hosts:
                self.cib = transition_simulation.with_failed(self.cib, other)
        if not host.running:
            host.sbd.start()
        host.running, host.pacemaker = host.running or host.written, True
        probed = transition_simulation.with_down(
            self.cib, name
        )  # nothing is active on a node that joins
        self._membership_changed(transition_simulation.with_up(probed, name))

    def stop_pacemaker(self, name: str) -> None:
        """Move all resources away, and stop Pacemaker."""
        if not self.hosts[name].pacemaker:
            return
        if self.active_on(name):
            self.set_attribute(name, "standby", "on")
            self.settle()
        self.hosts[name].pacemaker = False
        self._membership_changed(transition_simulation.with_down(self.cib, name))

    def stop(self, name: str) -> None:
        """Stop Pacemaker, then corosync."""
        self.stop_pacemaker(name)
        host, was_quorate = self.hosts[name], self.is_quorate
        if host.running and host.nowayout:
            raise Violation(f"stopping SBD resets {name}")
        host.running, host.switching = None, False
        self._membership_changed(self.cib)
        if was_quorate and not self.is_quorate and any(map(self.active_on, self.hosts)):
            raise Violation(f"stopping {name} costs the quorum while resources are active")

    def power_off(self, name: str) -> None:
        """Take the power from a host."""
        host = self.hosts[name]
        self.log += [f"  {vm} dies with {name}" for vm in sorted(host.domains)]
        cib = transition_simulation.with_failed(self.cib, name) if host.pacemaker else self.cib
        self.hosts[name] = replace(
            host, is_on=False, running=None, pacemaker=False, switching=False, domains=set()
        )
        self._membership_changed(cib, _FENCING)

    def power_on(self, name: str) -> None:
        """Boot a host; its cluster services start unless they are masked."""
        host = self.hosts[name]
        host.is_on, host.boots, host.needs_reboot = True, host.boots + 1, False
        self.log.append(f"  {name} has booted")
        if host.written and not host.held:
            self.start(name)

    def reboot(self, name: str) -> None:
        """Let a host reboot in a moment."""
        down = self.time + _SHUTDOWN
        self.agenda += [(down, "power_off", name), (down + _BOOT, "power_on", name)]

    def shut_down(self, vm: str, name: str) -> None:
        """Shut down ``vm`` on the host ``name``."""
        self.hosts[name].domains.remove(vm)
        self.stopped.append(vm)
        self.log.append(f"  {vm} shuts down on {name}")

    def probe(self, vm: str) -> None:
        """Let Pacemaker find a VM that ran before it got its resource."""
        for host in (host for host in self.hosts.values() if vm in host.domains):
            # An injected probe has the digest of no parameters, which Pacemaker takes for a change.
            root, started = document.parse(self.cib), document.parse(self.cib)
            for pair in started.xpath("//nvpair[@name='is-managed']"):
                pair.set("value", "true")
            here = E.rsc_location(id="probe", rsc=f"vm-{vm}", node=host.name, score="INFINITY")
            started.find("configuration/constraints").append(here)
            started = document.parse(cib_tools.transition(xml_text.text_of(started)).cib)
            root.replace(root.find("status"), started.find("status"))
            self.cib = cib_tools.canonical(xml_text.text_of(root))

    def fail(self, vm: str, name: str, action: str) -> None:
        """Record that ``action`` of ``vm`` has failed for good on the host ``name``."""
        inject = f"--op-inject=vm-{vm}_{action}@{name}=1"
        argv = ("crm_simulate", "--xml-pipe", inject, "--save-output={cib}")
        root = document.parse(cib_tools.run(argv, self.cib, self.cib).cib)
        for count in root.xpath("//nvpair[starts-with(@name, $it)]", it=f"fail-count-vm-{vm}#"):
            count.set("value", "INFINITY")
        self.cib = cib_tools.canonical(xml_text.text_of(root))

    def set_attribute(self, host: str, name: str, value: str | None) -> None:
        """Set a transient attribute of ``host``, or delete it."""
        root = document.parse(self.cib)
        (state,) = root.xpath("status/node_state[@uname=$host]", host=host)
        if state.find("transient_attributes") is None:
            state.append(E.transient_attributes(id=f"status-{host}"))
        settings.put(state.find("transient_attributes"), "instance_attributes", name, value)
        self.cib = cib_tools.canonical(xml_text.text_of(root))

    def fail_migration(self, resource: str, source: str, target: str, reason: str) -> None:
        """Leave what the agent does: the VM runs on, pinned to its source."""
        self.set_attribute(source, KEEP + resource, f"{int(self.time)} {target} {reason}")
        self.log.append(f"  {resource.removeprefix('vm-')} fails to migrate to {target}")

    def cancel_migration(self, resource: str, source: str) -> None:
        """End the migration that the CIB shows as pending."""
        root = document.parse(self.cib)
        path = "status/*[@uname=$source]//lrm_resource[@id=$id]/*[@op-status='-1']"
        (pending,) = root.xpath(path, source=source, id=resource)
        pending.getparent().remove(pending)
        self.cib = xml_text.text_of(root)
        self.fail_migration(resource, source, pending.get("migrate_target"), "cancelled")

    def react(self, delay: float = _REACTION) -> None:
        """Let Pacemaker act on a change, after ``delay`` seconds."""
        self.agenda.append((self.time + delay, "settle", ""))

    def pass_time(self, seconds: float) -> None:
        """Advance the clock, and let happen what is due."""
        end = self.time + seconds
        while self.agenda and min(self.agenda)[0] <= end:
            self.agenda.sort()
            self.time, method, name = self.agenda.pop(0)
            getattr(self, method)(name)
        self.time = end
        self.check()

    def settle(self, _host: str = "") -> None:
        """Do what the scheduler says until it has nothing left to do."""
        self.agenda = [item for item in self.agenda if item[1] != "settle"]
        while any(host.pacemaker for host in self.hosts.values()):
            output = cib_tools.transition(self.cib)
            actions = _actions(output.stdout)
            if not actions:
                break
            if failing := next(filter(self._fails, actions), None):
                self.fail_migration(failing.resource, failing.source, failing.target, REFUSAL)
                continue
            self.cib = output.cib
            for action in actions:
                self._carry_out(action)
            self.check()

    def check(self) -> None:
        """Raise Violation for what must never be."""
        domains = [vm for host in self.hosts.values() for vm in host.domains]
        if twice := {vm for vm in domains if domains.count(vm) > 1}:
            raise Violation(f"{', '.join(sorted(twice))} runs on two hosts")
        if len({host.running.ring for host in self.members if host.running}) > 1:
            raise Violation("the cluster is split: its nodes run with different keys or ciphers")
        if fault := next(sbd_model.faults(self.hosts, self.cib), ""):
            raise Violation(fault)

    def _membership_changed(self, cib: str, delay: float = _REACTION) -> None:
        root = document.parse(cib)
        ids = {node.get("uname"): node.get("id") for node in root.iterfind("configuration/nodes/*")}
        online = [ids[name] for name, host in self.hosts.items() if host.pacemaker]
        root.set("have-quorum", str(int(self.is_quorate)))
        if online and root.get("dc-uuid") not in online:
            root.set("dc-uuid", online[0])
        self.cib = cib_tools.canonical(xml_text.text_of(root))
        self.react(delay)

    def _fails(self, action: format_crm_simulate.Action) -> bool:
        if action.verb != "migrate" or not self.hosts[action.source].migrations_fail:
            return False
        if (action.resource, action.source) in history.pins(document.parse(self.cib)):
            raise Violation(f"{action.resource} can neither migrate nor stay on {action.source}")
        return True

    def _carry_out(self, action: format_crm_simulate.Action) -> None:
        if action.fencing:
            if self.hosts[action.source].is_on:
                raise Violation(f"{action.source} is fenced, though it has not failed")
            self.log.append(f"  {action.source} is fenced")
        if not action.resource.startswith("vm-"):
            return
        vm, is_live = action.resource.removeprefix("vm-"), action.verb == "migrate"
        if action.source and vm in self.hosts[action.source].domains:
            if is_live:
                self.hosts[action.source].domains.remove(vm)
            else:
                self.shut_down(vm, action.source)
        if action.target and vm in self.hosts[action.target].cannot_start:
            self.fail(vm, action.target, "start_0")
        elif action.target:
            self.hosts[action.target].domains.add(vm)
            verb = f"migrates from {action.source} to" if is_live else "starts on"
            self.log.append(f"  {vm} {verb} {action.target}")


@functools.cache
def _actions(simulation: str) -> tuple[format_crm_simulate.Action, ...]:
    return format_crm_simulate.actions(format_crm_simulate.parse(simulation))
