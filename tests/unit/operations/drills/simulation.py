"""A simulation: a small model of corosync, Pacemaker and SBD, to run whole drills against.

Honest by default: it forms memberships, counts votes, fences, boots and starts VMs, each after
its time. ``wrong`` plants what a broken cluster does. Its quorum is a plain majority of its own,
not the product's reckoning. So is its storage failover, which ``no failover`` switches off.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from itertools import permutations

from kvmha.observing.facts import aspects
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.operations.drills.backend import NoAnswer
from kvmha.operations.drills.record import Takeover

DETECT, FENCE, BOOT, START, LATE = 6.0, 20.0, 40.0, 15.0, 70.0
STORAGE_LOSS, UNEVEN = 30.0, 180.0
PREEMPT = 1.0  # fencing by a reservation


@dataclass
class Host:
    """A node: up since when, and where it believes to be."""

    up: bool = True
    booted: float = -1000.0
    members: frozenset[str] = frozenset()
    heard: float = 0.0  # when what it can hear of last changed
    fence_at: float | None = None
    frozen: bool = False
    corosync: bool = True
    pacemaker: bool = True
    sbd: bool = True


@dataclass
class Cluster:
    """The backend of a drill, upon the model. Time passes in ``pause`` alone, a look takes 1 s."""

    names: tuple[str, ...]
    vms: dict[str, str | None]
    wrong: frozenset[str] = frozenset()
    fencing: bool = True
    stopped: bool = False
    time: float = 0.0
    hosts: dict[str, Host] = field(default_factory=dict)
    cuts: set[tuple[str, str]] = field(default_factory=set)
    timers: dict[str, float] = field(default_factory=dict)
    starting: dict[str, float] = field(default_factory=dict)
    said: list[str] = field(default_factory=list)
    kept: list = field(default_factory=list)
    done: list[str] = field(default_factory=list)
    ends_at: dict[str, BaseException] = field(default_factory=dict)
    ends_later: dict[str, float] = field(default_factory=dict)
    beats: int = 0
    twin: str = ""
    failed: dict[str, str] = field(default_factory=dict)
    stuck: set[str] = field(default_factory=set)  # whose filesystem waits for a lock
    sick: dict[str, tuple[str, float]] = field(default_factory=dict)  # storage fault, since when
    banned: dict[str, str] = field(default_factory=dict)  # VM: the host that cannot reach its disk
    paused: set[str] = field(default_factory=set)
    unmounted: set[str] = field(default_factory=set)
    light_looks: int = 0
    hung: bool = False  # the array did
    blocked_until: float = 0.0  # the VMs, after a failed migration
    pid: int = 100
    fast_failover: bool = False
    died: dict[str, float] = field(default_factory=dict)  # who fell silent at once, and when
    fenced: dict[str, tuple[str, float]] = field(default_factory=dict)  # by which device, and when

    def __post_init__(self):
        whole = frozenset(self.names)
        self.hosts = {name: Host(members=whole) for name in self.names}
        self._stood = whole

    # --- backend -------------------------------------------------------------------------------

    def observe(self, *, disks_hang=False):
        self._happens("look")
        self._passes(1.0)
        self.light_looks += disks_hang
        self.beats += not (self.hung and "guests hang" in self.wrong)
        return Snapshot(1000.0 + self.time, tuple(self._seen(name) for name in self.names))

    def arm(self, seconds):
        self._happens("arm")
        self.done.append("arm")
        reached = [name for name in self.names if self._answers(name)]
        if "no timer" in self.wrong:
            reached = reached[1:]
        self.timers |= dict.fromkeys(reached, self.time + seconds)
        return {name: "no response" for name in self.names if name not in reached}

    def inject(self, node, fault, arguments, **_):
        self._happens(fault)
        self.done.append(fault)
        if "no fault" in self.wrong:
            return "iptables: no such program"
        others = [name for name in self.names if name != node]
        host = self.hosts[node]
        if "ends at once" in self.wrong:
            self._ends(node)
            host.booted = self.time + BOOT
        if {"ends at once", "hears nothing"} & {*self.wrong}:
            raise NoAnswer
        if fault in ("cut", "isolate") or (fault == "link_down" and "links" not in arguments):
            self.cuts |= {(node, peer) for peer in arguments.get("peers", others)}
        elif fault in ("freeze", "power_off", "crash"):
            host.frozen = fault == "freeze"
            self._ends(node)
            self.died |= {} if host.frozen else {node: self.time}
            if fault == "crash":
                host.booted = self.time + BOOT
        elif fault == "kill" and arguments["daemon"] == "corosync":
            host.corosync = False
        elif arguments.get("daemon") == "dlm_controld" and "survives" not in self.wrong:
            self.ends_later[node] = self.time + LATE
        elif fault in ("san_loss", "san_hang", "vm_disk_loss"):
            self.sick[node] = fault, self.time
            self.banned = {arguments["vm"]: node} if "vm" in arguments else {}
        elif fault == "link_down" and "one link for locks" in self.wrong:
            self.stuck = set(others)
        elif fault == "kill_guest" and "survives" not in self.wrong:
            self._fails(arguments["vm"])
        elif fault == "migrate":
            self.vms[arguments["vm"]] = node
        self._fails_halfway(node, fault, arguments)
        self._side_effects(node, arguments.get("daemon"))
        return ""

    def inject_everywhere(self, fault, seconds, lead):
        self.done.append(fault)
        self._passes(lead)
        if fault == "isolate":
            if "does not wait" in self.wrong:
                self.cuts |= set(permutations(self.names, 2))
            return {}
        reached = self.names[1:] if "one is late" in self.wrong else self.names
        self.sick |= dict.fromkeys(reached, (fault, self.time))
        self.hung = True
        self._passes(seconds if "one is late" in self.wrong else 1.0)
        return {name: "no response" for name in self.names if name not in reached}

    def takeover(self, node, vms):
        device, time = self.fenced[node]
        seconds = time - self.died[node] + (START if "slow scheduler" in self.wrong else 0)
        return Takeover(node, (device,), vms[0], self.vms[vms[0]], seconds)

    def heal(self):
        self._happens("heal")
        self.done.append("heal")
        if self.fencing and self.cuts == set(permutations(self.names, 2)):
            self._merges()
        if "does not heal" not in self.wrong:
            self.cuts.clear()
            self.stuck.clear()
            self.sick.clear()
            self.banned.clear()
        if "healing resets" in self.wrong and self.done.count("heal") == 1:
            self.ends_later[self.names[-1]] = self.time + (STORAGE_LOSS if self.hung else 0)
        for host in self.hosts.values():
            if not host.up and host.booted < self.time:
                host.booted = self.time + BOOT  # somebody switches it on
        return {name: "no response" for name in self.names if not self._answers(name)}

    def in_force(self):
        return [f"{name}: cut from {other}" for name, other in sorted(self.cuts)]

    def stop_all(self, seconds):
        assert seconds > 0
        self.stopped = True
        return ""

    def fencing_off(self, seconds):
        assert seconds > 0
        assert not any(self.vms.values()), "fencing was switched off while VMs ran"
        self.fencing = False
        return ""

    def resume(self):
        self._happens("resume")
        self.fencing, self.stopped = True, False
        return ""

    def forget(self, resources):
        self.done.append(f"forget {' '.join(resources)}")
        self.failed = {}
        return ""

    def clock(self):
        return self.time

    def pause(self, seconds):
        self._happens("pause")
        self._passes(seconds)

    def say(self, text):
        self.said.append(text)

    def keep(self, record):
        self.kept.append(record)

    # --- the model -----------------------------------------------------------------------------

    def _happens(self, event):
        """Raise what is to end the runner at this point, once."""
        if event in self.ends_at and self.cuts:
            raise self.ends_at.pop(event)

    def _merges(self):
        """DLM cannot merge: all hosts but the first are reset."""
        for name in self.names[1:]:
            self._ends(name)
            self.hosts[name].booted = self.time + BOOT * (10 if "slow boot" in self.wrong else 1)
        if "second reset" in self.wrong:
            self.ends_later[self.names[-1]] = self.time + BOOT + LATE

    def _fails_halfway(self, node, fault, arguments):
        if fault == "array_return":
            del self.sick[node]
            patience = 0 if "impatient" in self.wrong else UNEVEN
            self.sick = dict.fromkeys(self.sick, ("san_hang", self.time + patience))
        elif fault == "abort_migration":
            self.failed = {"migrate_to failed": f"vm-{arguments['vm']}"}
            self.blocked_until = self.time + (LATE if "stays blocked" in self.wrong else START)
            self.pid += "new process" in self.wrong

    def _side_effects(self, node, daemon):
        """Do what is planted to follow any fault."""
        if "unmounts" in self.wrong:
            self.unmounted.add(self.names[-1])
        if "stays dead" in self.wrong:
            self.hosts[node].pacemaker = daemon != "pacemakerd"
            self.hosts[node].sbd = daemon != "sbd"
        for vm in self.vms:
            if "pauses" in self.wrong:
                self.paused.add(vm)
            if "restarts" in self.wrong:  # between two looks
                self.failed = {f"monitor failed at {self.time}": f"vm-{vm}"}

    def _fails(self, vm):
        self.vms[vm] = None
        self.failed = {"it does not run": f"vm-{vm}"}

    def _storage_failover(self):
        """Have a host give up what it cannot reach, if another host can."""
        limit = STORAGE_LOSS * (4 if "slow failover" in self.wrong else 1)
        up = [name for name in self.names if self.hosts[name].up]
        fences_anyway = "fences anyway" in self.wrong and len(up) == len(self.names)
        is_array = set(self.sick) == set(up) and not fences_anyway
        for name, (fault, since) in list(self.sick.items())[:1]:
            if self.time - since < limit or is_array or "no failover" in self.wrong:
                continue
            if fault == "vm_disk_loss" or "lock is kept" in self.wrong:
                for vm in self.banned or self.vms:
                    if self.vms[vm] == name:
                        self.banned[vm] = name
                        self._fails(vm)
            else:
                self._ends(name)

    def _answers(self, name):
        return self.hosts[name].up

    def _passes(self, seconds):
        end = self.time + seconds
        while self.time < end:
            self.time = min(self.time + 1.0, end)
            self._second()

    def _second(self):
        for name, host in self.hosts.items():
            if not host.up and self.time >= host.booted > 0:
                host.up, host.corosync, host.frozen = True, True, False
                host.members = frozenset({name})
                self.timers.pop(name, None)
            late = self.timers.get(name, self.time) < self.time
            if late and host.up and "does not heal" not in self.wrong:
                self.cuts = {cut for cut in self.cuts if cut[0] != name}
            if self.ends_later.get(name, self.time + 1) <= self.time:
                del self.ends_later[name]
                self._ends(name)  # its resources failed to stop
        self._storage_failover()
        self._memberships()
        self._fence()
        self._place()

    def _joined(self, name, other):
        return (name, other) not in self.cuts and (other, name) not in self.cuts

    def _memberships(self):
        """Let greedy cliques form a membership when they differ from it for long enough."""
        left = [name for name in self.names if self.hosts[name].up and self.hosts[name].corosync]
        while left:
            group = {left[0]}
            for name in left[1:]:
                if all(self._joined(name, other) for other in group):
                    group.add(name)
            for name in group:
                host = self.hosts[name]
                if host.members == group:
                    host.heard = self.time
                elif self.time - host.heard >= DETECT:
                    host.members = frozenset(group)
            left = [name for name in left if name not in group]

    def _quorate(self, name):
        host = self.hosts[name]
        if not (host.up and host.corosync):
            return False
        if "split brain" in self.wrong:
            return True
        return len(host.members) > len(self.names) // 2

    def _fence(self):
        rulers = [name for name in self.names if self._quorate(name)]
        for name, host in self.hosts.items():
            away = rulers and not any(name in self.hosts[ruler].members for ruler in rulers)
            lost = away and (name in self._stood or host.fence_at)
            is_fast = self.fast_failover and name in self.died and "refuses" not in self.wrong
            if not (self.fencing and lost) or "split brain" in self.wrong:
                host.fence_at = None
            elif host.fence_at is None:
                host.fence_at = self.time + (PREEMPT if is_fast else FENCE)
            elif self.time >= host.fence_at and "no fencing" not in self.wrong:
                host.fence_at = None
                self.fenced[name] = "fencing-reservation" if is_fast else "fencing-sbd", self.time
                self._ends(name)
                host.booted = self.time + BOOT
                self.cuts = {cut for cut in self.cuts if cut[0] != name}
        for ruler in rulers:
            if not any(host.fence_at for host in self.hosts.values()):
                self._stood = self.hosts[ruler].members
                break

    def _ends(self, name):
        host = self.hosts[name]
        host.up, host.booted, host.members = False, -1.0, frozenset()
        self.sick.pop(name, None)
        self.timers.pop(name, None)

    def _place(self):
        rulers = [name for name in self.names if self._quorate(name)]
        for vm, where in self.vms.items():
            off = where and not self.hosts[where].up and self.hosts[where].fence_at is None
            if self.stopped or off:
                self.vms[vm] = None
            elif where is None and rulers and not any(h.fence_at for h in self.hosts.values()):
                begin = self.starting.setdefault(vm, self.time)
                able = [name for name in rulers if name != self.banned.get(vm)]
                if "waits for its host" in self.wrong:
                    able = [name for name in able if name == self.names[0]]
                if self.time - begin >= START and able:
                    self.vms[vm] = able[0]
                    del self.starting[vm]
            if "split brain" in self.wrong and self.cuts and where:
                self.twin = next(name for name in self.names if name != where)

    def _seen(self, name):
        host = self.hosts[name]
        if not self._answers(name):
            return ObservedNode.unseen(name)
        members = tuple(sorted(host.members)) if host.corosync else ()
        runs = {vm: "running" for vm, where in self.vms.items() if where == name}
        runs |= dict.fromkeys(self.paused & set(runs), "paused")
        if name == self.twin:
            runs |= dict.fromkeys(self.vms, "running")
        # One host that hangs with a lock makes the filesystem hang on all.
        faults = {node: fault for node, (fault, _) in self.sick.items()}
        stuck = (
            name in self.stuck or faults.get(name) == "san_loss" or "san_hang" in faults.values()
        )
        unmounted = self.stopped or name in self.unmounted
        left = {vm for vm, node in self.banned.items() if node == name and "orphan" in self.wrong}
        unclean = {
            other: ("unclean",)
            for other, machine in self.hosts.items()
            if machine.fence_at is not None
        }
        crm = aspects.Crm(
            host.corosync and host.pacemaker,
            dc=members[0] if members and not ("no DC" in self.wrong and self.done) else "",
            online=members,
            flags=unclean,
            resources={f"vm-{vm}": (where,) for vm, where in self.vms.items() if where},
            troubles={
                f"vm-{vm}": ("blocked",) for vm in self.vms if self.time < self.blocked_until
            },
            failures=tuple(self.failed),
            failed=dict(self.failed),
        )
        failing = {"/srv/vmstore": "no response"} if stuck else {}
        return ObservedNode(
            name,
            answered=True,
            membership=aspects.Membership(
                host.corosync, members, self._quorate(name), len(members), len(self.names)
            ),
            crm=crm,
            watchdog=aspects.Watchdog(host.sbd),
            hypervisor=aspects.Hypervisor(runs),
            qemu=aspects.Qemu(tuple(sorted({*runs, *left})), dict.fromkeys(runs, self.pid)),
            serial=aspects.Serial(dict.fromkeys(self.vms, self.beats * 10)),
            storage=aspects.Storage(failing=failing),
            host=aspects.Host(
                self.time - host.booted, mounts=() if unmounted else ("/srv/vmstore",)
            ),
        )
