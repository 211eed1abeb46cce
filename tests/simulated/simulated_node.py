"""The answers of a simulated node.

A method ``FOLDER__FUNCTION`` stands in for that node function, and ``MODULE__FUNCTION`` for a Salt
function, which would touch this machine. They start from an answer in ``recorded/``, or from the
library's plans. Other node functions are real, and their programs end in ``Node.run``.
"""

from __future__ import annotations

import base64
import functools
import hashlib
import hmac
import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from salt.exceptions import CommandExecutionError

from kvmha import __version__
from kvmha.core import fingerprint, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Result, Runner
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter.modules import is_refusal
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import USUAL, Aspect
from kvmha.observing.facts.crm import reasons_in
from kvmha.observing.facts.leader import seen_by
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.operations.host.patch.on_node import Updated
from kvmha.operations.plans import cluster_wide, survey
from kvmha.operations.steps.former_nodes import Departure
from kvmha.operations.steps.stages import steps
from kvmha.stack.corosync import node_key
from kvmha.stack.migration.offers import Offer
from kvmha.stack.pacemaker import archive
from kvmha.stack.pacemaker.cib import document
from kvmha.stack.pacemaker.transitions import Transition
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.acceptance_vm import NAME as ACCEPTANCE_VM
from kvmha.stack.resources.standby import without_node
from kvmha.stack.services import desired_restarts
from kvmha.stack.stages.steps import NodeStep
from tests.simulated import cib_tools
from tests.simulated.cluster_model import Cluster, Host, status_of
from tests.simulated.corosync_settings import (
    Settings,
    awaiting_restart,
    awaiting_stop,
    conf_of,
    differences,
    needs_stop,
)
from tests.simulated.simulated_programs import output_of
from tests.support.observed import flat_crm, observed
from tests.support.offers import offer_of

_STOP = Disruption.CLUSTER_STOP
NOTHING = Plan().to_dict()
Answer = dict[str, Any]
# The methods that stand in for the plan of a step's handler, by the step's state.
_PLANS = {
    "kvmha.packages_installed": "kvmha__packages_plan",
    "corosync.managed": "corosync__plan",
    "corosync.authkey_managed": "corosync__authkey_plan",
    "sbd.managed": "sbd__plan",
    "kvmha_notifications.managed": "kvmha_notifications__plan",
    "kvmha_agents.installed": "kvmha_agents__plan",
    "kvmha.restarted": "kvmha__restart_plan",
    "pacemaker.configured": "pacemaker__plan",
    "kvmha_maintenance.nodes_forgotten": "kvmha_maintenance__forget_plan",
    "libvirt_domain.defined": "libvirt_domain__plan",
    "pacemaker.vm_absent": "pacemaker__vm_absent_plan",
    "libvirt_disk.current": "libvirt_disk__plan",
}


@functools.cache
def recorded(function: str) -> Answer:
    """Return what ha-host1 has answered in the lab. Do not change it."""
    return dict(json.loads((Path(__file__).parent / f"recorded/{function}.json").read_text()))


@functools.cache
def _pacemaker_view(cib: str, *, is_dc: bool) -> Answer:
    marks = archive.marks_as_data(cib, None, live=False) if is_dc else []
    return flat_crm(status_of(cib)) | {"marks": marks, "reasons": reasons_in(document.parse(cib))}


@dataclass
class Node:
    """The minion of ``host``, with the ``pillar`` in its memory, and the one on the master."""

    cluster: Cluster
    host: Host
    pillar: Answer
    fresh_pillar: Answer
    keys: Keys

    @functools.cached_property
    def spec(self) -> ClusterSpec:
        """The cluster in its pillar."""
        return load_own(self.pillar)

    @functools.cached_property
    def wanted(self) -> Settings:
        """The settings in its pillar."""
        key = base64.b64decode(self.pillar.get("kvmha_authkey", "")) or self._written.key
        return Settings(conf_of(self.spec), key)

    def run(
        self, argv: Sequence[str], ok: Sequence[int] | None = (0,), stdin: str = "", **_: Any
    ) -> Result:
        """Stand in for ``Runner.run``."""
        output = output_of(
            self.cluster, self.host, tuple(argv), stdin and cib_tools.canonical(stdin)
        )
        if ok is not None and output.returncode not in ok:
            raise CommandFailed(argv, output.returncode, output.stderr)
        return Result(tuple(argv), output.returncode, output.stdout, output.stderr, 0.0)

    # Looking

    def _observed(self) -> ObservedNode:
        cluster, host = self.cluster, self.host
        seen: Answer = {"mounts": ["/"]}
        if host.running:
            members = [other.name for other in cluster.members]
            seen |= {"corosync": True, "sbd": True, "members": members, "votes": len(members)}
            seen |= {"quorate": cluster.is_quorate, "needed": cluster.needed_votes}
            seen |= {"expected_votes": cluster.expected_votes, "nowayout": host.nowayout}
        if host.pacemaker:
            seen |= _pacemaker_view(cluster.cib, is_dc=status_of(cluster.cib)["dc"] == host.name)
            seen["transitions"] = {
                f"vm-{vm}": Transition("starting", other.name)
                for other in cluster.hosts.values()
                for vm in other.starting & other.domains
            }
        if self.has_storage:
            look = recorded("kvmha_observe.node")
            seen |= {key: look[key] for key in ("mounts", "lockspaces", "locks_over", "used")}
        return observed(
            host.name,
            answered=True,
            held=host.held,
            switching=host.switching,
            domains={
                vm: "paused" if vm in host.paused else "running" for vm in sorted(host.domains)
            },
            processes=tuple(sorted(host.domains)),
            **seen,
        )

    @property
    def has_storage(self) -> bool:
        """Whether the shared filesystems are mounted here."""
        return self.host.pacemaker and "fs-vmstore" in self.cluster.active_on(self.host.name)

    def kvmha_observe__node(self, *, thorough: bool = False, **_: Any) -> Answer:
        look = recorded("kvmha_observe.node")
        slots = {disk: dict.fromkeys(self.cluster.hosts, "clear") for disk in look["slots"]}
        seen = {**to_dict(self._observed()), "disks": look["disks"], "slots": slots}
        seen["busy"] = []
        if thorough:
            seen["files"] = {
                "corosync.conf": hashlib.sha256(self._written.text.encode()).hexdigest()
            }
            seen["test_files"] = (
                {"vmstore": self.cluster.test_files.copy()} if self.has_storage else {}
            )
        return seen

    def steps__survey(self, only: list[str] | None = None, **_: Any) -> survey.Answer:
        answer = survey.answer_of(steps(self.spec), self.kvmha_observe__plan())
        plans = {step: it for step, it in answer.plans.items() if only is None or step in only}
        return replace(answer, plans=plans, is_recorded=self.has_storage)

    def kvmha_observe__plan(self, **_: Any) -> Answer:
        name = self.host.name
        is_able = seen_by(self.spec, self._observed()) == name
        return recorded("kvmha_observe.plan") | {
            "version": __version__,
            "code": fingerprint.fingerprint(),
            "hostname": name,
            "ssh": ssh_identity(name),
            "key": node_key.fingerprint(self.host.written.key) if self.host.written else "",
            "addresses": [a for node in self.spec.nodes if node.name == name for a in node.links],
            "sbd_runs": bool(self.host.running),
            "errors": {},
            "node": self.kvmha_observe__node()
            | {"not_asked": [it.value for it in Aspect if it not in USUAL]},
            "is_able": is_able,
            "cluster_wide": self.steps__plan_changes().to_dict(),
            "plans": [
                {} if step.is_partial or (step.is_once and not is_able) else self._plan(step)
                for step in steps(self.spec)
            ],
        }

    def _plan(self, step: NodeStep) -> Answer:
        """A step without a stand-in has nothing to do."""
        stand_in = getattr(self, _PLANS.get(step.state, ""), lambda **_: NOTHING)
        try:
            return dict(stand_in(**step.arguments))
        except CommandExecutionError as error:
            return {"error": str(error), "is_refused": is_refusal(error)}

    def migration__identity(self) -> Answer:
        return ssh_identity(self.host.name)

    def migration__offer(self, question: Answer) -> Offer:
        facts, here = recorded("offer"), self.host.domains
        domains = recorded("running_domains")["domains"]
        views, domains = dict(facts["vms"]), domains | {ACCEPTANCE_VM: domains["db1"]}
        if ACCEPTANCE_VM in (*question["live"], *(vm.name for vm in self.spec.vms)):  # like db1
            views[ACCEPTANCE_VM] = views["db1"]
        own = {
            "vms": {vm: view | {"runs": vm in here} for vm, view in views.items()},
            "domains": {vm: domains[vm] for vm in question["live"] if vm in here},
            "peers": dict.fromkeys(question["targets"], ""),
        }
        return offer_of(facts | own)

    # The cluster services

    def maintenance__stop_pacemaker(self) -> None:
        if self.host.pacemaker and (active := self.cluster.active_on(self.host.name)):
            raise Refused(f"{self.host.name} still runs {', '.join(active)}")
        self.cluster.stop_pacemaker(self.host.name)

    def maintenance__hold(self) -> None:
        self.maintenance__stop_pacemaker()
        self.cluster.stop(self.host.name)
        self.host.held = True

    def maintenance__start(self, **_: Any) -> None:
        self.host.held = False
        if not self.host.pacemaker:
            self.cluster.start(self.host.name)

    def maintenance__plan_services(self) -> Plan:
        return Plan()

    def maintenance__plan_memory(self) -> Plan:
        return Plan()

    def kvmha__restart_plan(self, **_: Any) -> Answer:
        name, running = self.host.name, self.host.running
        changes = awaiting_restart(running, self.wanted) if running else ()
        impact = desired_restarts.impact(self.spec, name, list(self.host.domains))
        return Plan(changes, name, impact=impact).to_dict() if changes else NOTHING

    def rolling_restart__plan_restart(self) -> Plan:
        return Plan.from_dict(self.kvmha__restart_plan())

    def rolling_restart__restart_services(self, expect: str) -> None:
        def restart() -> None:
            self.cluster.stop(self.host.name)
            self.cluster.start(self.host.name)
            self.cluster.settle()

        act = functools.partial(without_node, Runner(), self.host.name, restart, print)
        self.rolling_restart__plan_restart().carry_out(expect, act)

    # Packages

    def kvmha__packages_plan(self, **_: Any) -> Answer:
        names = (f"package:{name}" for name in self.host.lacks)
        return Plan(
            tuple(Change(Action.CREATE, name, None, "installed") for name in names)
        ).to_dict()

    def patch__plan_updates(self) -> Plan:
        changes = [Change(Action.UPDATE, f"package:{name}", "1", "2") for name in self.host.updates]
        if self.host.needs_reboot:
            changes.append(Change(Action.RUN, "host:reboot", None, "/run/reboot-required exists"))
        return Plan(tuple(changes))

    def patch__update(self) -> Updated:
        self._refuse_in_service()
        if self.host.update_fails:
            raise KvmhaError("Problem encountered upgrading packages")
        updates, self.host.updates = self.host.updates, []
        self.host.needs_reboot |= "kernel" in updates
        return Updated(len(updates), self.host.needs_reboot)

    def patch__reboot(self) -> str:
        self._refuse_in_service()
        self.cluster.reboot(self.host.name)
        return self.patch__boot_id()

    def patch__boot_id(self) -> str:
        return f"boot {self.host.boots}"

    def _refuse_in_service(self) -> None:
        if not self.host.held:
            raise Refused(f"{self.host.name} is not in maintenance")

    # corosync's file and key

    @property
    def _written(self) -> Settings:
        assert self.host.written, f"{self.host.name} has left the cluster"
        return self.host.written

    def corosync__plan(self, **_: Any) -> Answer:
        return Plan(
            differences(self._written, self.wanted, running=bool(self.host.running))
        ).to_dict()

    def _key_plan(self) -> Plan:
        old, new = map(node_key.fingerprint, (self._written.key, self.wanted.key))
        cost = _STOP if self.host.running else Disruption.NONE
        return Plan(
            (Change.between("corosync:authkey", old, new, cost),) if old != new else (), old
        )

    def corosync__authkey_plan(self, **_: Any) -> Answer:
        return self._key_plan().to_dict()

    def key_rotation__can_switch(self) -> bool:
        return True

    def key__prove_key(self, challenge: str) -> str:
        return hmac.new(self._written.key, challenge.encode(), "sha256").hexdigest()

    def steps__plan_changes(self) -> Plan:
        if not self.host.running:
            return Plan()
        changes = list(awaiting_stop(self._written, self.host.running, self.wanted))
        changes += self._key_plan().changes
        if self.host.switching:
            changes.append(Change(Action.RUN, cluster_wide.SWITCH, None, "activate the key", _STOP))
        return Plan(tuple(changes))

    def key_rotation__write_key(self) -> str:
        self.host.switching = bool(self.host.running)
        self.host.written = replace(self._written, key=self.wanted.key)
        return self._key_plan().base

    def key_rotation__reload(self) -> None:
        self._reload()

    def key_rotation__end_switch(self) -> None:
        self.host.switching = False
        self._reload()

    def _reload(self) -> None:
        """All members read their own key, and their file unless that needs a restart."""
        for host in self.cluster.members:
            assert host.running and host.written
            changes = differences(host.running, host.written, running=True)
            text = host.running.text if any(map(needs_stop, changes)) else host.written.text
            host.running = Settings(text, host.written.key)

    def _write(self, settings: Settings) -> None:
        is_new, self.host.written = settings.text != self._written.text, settings
        if is_new and self.host.running:
            self._reload()

    def steps__write_storage(self, **_: Any) -> None:
        if any(map(self.cluster.active_on, self.cluster.hosts)):
            raise Refused("resources did not stop")

    def steps__write_disks(self, **_: Any) -> None:
        if self.host.running or not self.host.held:
            raise Refused("the cluster services of this node are not stopped and masked")

    def state__sls(self, mods: str, pillar: Answer, **_: Any) -> Answer:
        """Salt renders the pillar anew for a state run, and merges ``pillar`` into it."""
        node = replace(self, pillar=self.fresh_pillar | pillar)
        stand_in = getattr(node, f"sls_{mods.removeprefix('kvmha.node.')}", None)
        return stand_in() if stand_in else state_result(mods, NOTHING)

    def sls_packages(self) -> Answer:
        done, self.host.lacks = self.kvmha__packages_plan(), []
        return state_result("packages", done)

    def sls_configured(self) -> Answer:
        done = self.corosync__plan()
        self._write(Settings(self.wanted.text, self.wanted.key or self._written.key))
        return state_result("configured", done)

    def sls_fencing(self) -> Answer:
        return state_result("fencing", self._forget())

    def incidents(self) -> Answer:
        return {"power_cuts": {}, "failed_migrations": {}}

    # Nodes that leave

    def steps__plan_departure(self, **_: Any) -> Departure:
        name = self.host.name
        change = Change(Action.RUN, f"cluster:{name}.leave", None, "leave", _STOP, (name,))
        todo = Plan((change,) if self.host.written else (), name)
        nowayout = self.host.nowayout if self.host.running else ""
        paused = sorted(self.host.paused & self.host.domains)
        return Departure(todo, nowayout, tuple(paused), {})

    def steps__depart(self, expect: str, **_: Any) -> Plan:
        done = self.steps__plan_departure().plan
        done.refuse_stale(expect)
        self.maintenance__hold()
        self.host.held, self.host.written = False, None
        return done

    def kvmha_maintenance__forget_plan(self, **_: Any) -> Answer:
        nodes = status_of(self.cluster.cib)["nodes"] if self.host.pacemaker else {}
        former = (name for name in nodes if not self.spec.node(name))
        changes = (Change(Action.DELETE, f"cib:node/{name}", nodes[name]["id"]) for name in former)
        return Plan(tuple(changes)).to_dict()

    def _forget(self) -> Answer:
        done, root = self.kvmha_maintenance__forget_plan(), document.parse(self.cluster.cib)
        for element in root.xpath("configuration/nodes/node | status/node_state"):
            if not self.spec.node(name := element.get("uname")):
                if self.cluster.hosts[name].running:
                    raise Refused(f"{name} is not known to be down")
                element.getparent().remove(element)
        self.cluster.cib = cib_tools.canonical(xml_text.text_of(root))
        return done


def state_result(name: str, done: Answer) -> Answer:
    """Return the results of a state run whose one state has carried out the plan ``done``."""
    changes = Plan.from_dict(done).salt_changes()
    return {name: {"__id__": name, "result": True, "changes": changes, "plan": done}}


def ssh_identity(name: str) -> Answer:
    """Return the public keys of a host, made from its name."""
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + hashlib.sha256(name.encode()).digest()
    key = f"ssh-ed25519 {base64.b64encode(blob).decode()}"
    return {"key": key, "host_keys": [key], "certificate": "", "speeds": []}
