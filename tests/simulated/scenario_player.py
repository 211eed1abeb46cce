"""Playing a scenario, and checking what holds for every command in it."""

from __future__ import annotations

import copy
import json
import re
import shutil
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
from lxml import etree

from kvmha.core import xml_text
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.stack.pacemaker.cib import document as cib_document
from kvmha.stack.pacemaker.cib.marks import marks
from kvmha.stack.pillar import load
from tests.simulated import cib_tools
from tests.simulated.cluster_model import Cluster, Violation, files_of
from tests.simulated.corosync_settings import Settings, conf_of
from tests.simulated.master_commands import Outcome, execute
from tests.simulated.simulated_node import ssh_identity
from tests.simulated.simulated_world import Killed, SimulatedWorld

_FIRST_KEY = b"0" * 256
_TYPING = 10  # seconds between two commands
_CONFIRM = re.compile(r" confirm=\S+")
# What is for people alone, or differs from run to run.
_PROSE = re.compile(
    r" ?\(hint: .*\)|^\([\d.]+ s(, \d+ programs?)?\)$|^Refused; nothing was changed\.$"
)


@dataclass
class Site:
    """A cluster and its master, whose files are in ``home``."""

    home: Path
    keys: Keys
    cluster: Cluster
    document: dict[str, Any]
    pillars: dict[str, dict[str, Any]] = field(default_factory=dict)
    backup: str = ""  # the name of the last one that a command took
    program: str = ""  # that calls the runners: salt-run, or by default a daemon

    @classmethod
    def deployed(cls, home: Path, keys: Keys, document: dict[str, Any]) -> Site:
        """Return the site after the deployment of ``document``."""
        site = cls(home, keys, Cluster.deployed(load(document), _FIRST_KEY), document)
        site.folder.mkdir(parents=True)
        (site.folder / "authkey").write_bytes(_FIRST_KEY)
        (site.folder / "members.json").write_text(json.dumps(list(site.cluster.hosts)))
        identities = {name: ssh_identity(name) for name in site.cluster.hosts}
        (site.folder / "ssh.json").write_text(json.dumps(identities))
        site.pillars = dict.fromkeys(site.cluster.hosts, site.world().fresh_pillar())
        return site

    @property
    def folder(self) -> Path:
        """The master's folder for the cluster."""
        return self.home / "kvmha" / str(self.document["cluster"]["name"])

    def copy(self) -> Site:
        """Return a site that goes its own way from here."""
        home = self.home.with_name(str(len(list(self.home.parent.iterdir()))))
        shutil.copytree(self.home, home)
        cluster = copy.deepcopy(self.cluster)
        return replace(self, home=home, cluster=cluster, pillars=dict(self.pillars))

    def world(self, kill_after: int | None = None) -> SimulatedWorld:
        """Return what one process on the master sees."""
        return SimulatedWorld(
            self.cluster, self.document, self.pillars, self.folder, self.keys, kill_after
        )

    def type(self, command: str, world: SimulatedWorld | None = None) -> Outcome:
        """Run one command."""
        opts = {"__role": "master", "id": "master", "quiet": True, "test": False, "grains": {}}
        opts |= {"conf_file": str(self.home / "master"), "cachedir": str(self.home / "cache")}
        opts |= {"pki_dir": str(self.home.parent / "pki"), "pillar_roots": {}}
        opts |= {"__cli": self.program} if self.program else {}
        self.cluster.pass_time(_TYPING)
        outcome = execute(world or self.world(), opts, command.replace("BACKUP", self.backup))
        self.backup = outcome.answer.get("backup", self.backup)
        return outcome

    def state(self) -> dict[str, Any]:
        """Return all that lasts. Keys are random, so they are named by what they are."""
        records = self.world().records()
        names = {records["authkey"]: "the master's new key", _FIRST_KEY: "the first key"}
        state: dict[str, Any] = {
            name: vars(copy.deepcopy(host))
            | {
                place: settings and (settings.text, names.get(settings.key, "a lost key"))
                for place, settings in (("written", host.written), ("running", host.running))
            }
            for name, host in self.cluster.hosts.items()
        }
        configuration = cib_document.parse(self.cluster.cib).find("configuration")
        records.pop("outages.json", None)  # only an uninterrupted stop is timed
        records.pop("authkey.replaced", None)  # of a random key, once a rotation is repeated
        records.pop("deployed.json", None)  # not written after a kill that left nothing to do
        records.pop("excused.json", None)  # it only lets a run continue
        timeless = {name: re.sub(rb"\d{10}[.\d]*", b"", data) for name, data in records.items()}
        return state | {
            "cib": etree.tostring(configuration),
            "files": list(self.cluster.files),
            "master": timeless | {"authkey": names[records["authkey"]]},
        }

    def summary(self) -> Iterator[str]:
        """Yield the last lines of a log: the hosts, and what is left to do or to undo."""
        spec = load(self.world().rendered()["kvmha"])
        wanted = Settings(conf_of(spec), self.world().records()["authkey"])
        for host in self.cluster.hosts.values():
            words = ["off" if not host.is_on else "member" if host.running else "stopped"]
            words += [f"runs {vm}" for vm in sorted(host.domains)]
            words += [f"defines {vm}" for vm in sorted(host.defined)]
            words += [f"lacks {package}" for package in host.lacks]
            words += [f"lacks the update of {package}" for package in host.updates]
            if host.running and host.running != wanted:
                words.append("its corosync differs from the pillar")
            yield f"= {host.name}: {', '.join(words)}"
        for mark in marks(cib_document.parse(self.cluster.cib)):
            yield f"= {mark.code} {mark.about}".rstrip()
        used = {path for vm in spec.vms for path in files_of(spec, vm)}
        yield from (f"= {path}" for path in self.cluster.files if path not in used)

    def fault(self, kind: str, *words: str) -> None:
        """Let something happen that no job has asked for."""
        cluster = self.cluster
        match kind, words:
            case (("power_off" | "power_on"), (host,)):
                getattr(cluster, kind)(host)
            case "updates", (host, *packages):
                cluster.hosts[host].updates += packages
            case (("update_fails" | "update_works"), (host,)):
                cluster.hosts[host].update_fails = kind == "update_fails"
            case "nowayout", (host,):
                cluster.hosts[host].nowayout = "softdog"
            case "uninstall", (host, *packages):
                cluster.hosts[host].lacks += packages
            case "foreign_vm", (host,):
                cluster.hosts[host].defined.add("old1")
                cluster.hosts[host].domains.add("old1")
            case "hang", vms:
                cluster.hung.update(vms)
            case "leftovers", paths:
                cluster.files += paths
            case "ban", (resource, host):
                root = cib_document.parse(cluster.cib)
                ban = {"id": f"cli-ban-{resource}-on-{host}", "rsc": resource, "node": host}
                constraints = root.find("configuration/constraints")
                etree.SubElement(constraints, "rsc_location", ban, score="-INFINITY")
                cluster.cib = cib_tools.canonical(xml_text.text_of(root))
                cluster.settle()
            case _:
                raise ValueError(f"unknown fault: {kind} {' '.join(words)}")
        cluster.pass_time(120)


@dataclass(frozen=True)
class Run:
    """One command that was not interrupted. One that ``repeats`` does its work each time."""

    command: str
    repeats: bool
    before: Site
    after: Site
    steps: list[str]
    status: int


def run(site: Site, command: str, *, repeats: bool = False) -> Run:
    """Type ``command`` as a preview, without confirmation, as it is, and once more."""
    before, log = site.copy(), site.cluster.log
    log.append(f"$ {command}")
    preview = _harmless(site, f"{_CONFIRM.sub('', command)} test=True")
    if _CONFIRM.search(command):
        _harmless(site, _CONFIRM.sub("", command))
    world = site.world()
    outcome = site.type(command, world)
    lines = (_PROSE.sub("", line) for text in outcome.problems for line in text.splitlines())
    log += [f"exit {outcome.status}", *(f"  {line.strip()}" for line in lines if line.strip())]
    _check_announced(preview, site.cluster.stopped[len(before.cluster.stopped) :])
    if world.steps and not repeats:
        again = site.copy()
        if again.type(command).status != outcome.status or _ends(again) != _ends(site):
            raise Violation(f"a second run changes something: {_differences(site, again)}")
    return Run(command, repeats, before, site.copy(), world.steps, outcome.status)


def interruptions(whole: Run) -> Iterator[str]:
    """Kill the run after each of its steps and repeat it; yield how the end differs."""
    for number, step in enumerate(whole.steps, 1):
        site = whole.before.copy()
        with pytest.raises(Killed):
            site.type(whole.command, site.world(kill_after=number))
        outcome = site.type(whole.command)
        differences = _differences(whole.after, site)
        if whole.repeats:
            differences.pop("VMs that were shut down", None)
        if differences or outcome.status != whole.status:
            yield f"{whole.command}, killed after {step}: {outcome.problems} {differences}"


def _harmless(site: Site, command: str) -> Outcome:
    """Type a command that must not change anything."""
    state, world = site.state(), site.world()
    outcome = site.type(command, world)
    if world.steps or site.state() != state:
        raise Violation(f"{command} has changed something: {world.steps}")
    return outcome


def _check_announced(preview: Outcome, stopped: list[str]) -> None:
    hits = [name for change in preview.answer.get("changes", ()) for name in change["hits"]]
    if unnamed := set(stopped) - {*hits, *re.findall(r"\w+", preview.answer.get("text", ""))}:
        raise Violation(f"the preview did not say that {', '.join(sorted(unnamed))} shuts down")


def _ends(site: Site) -> dict[str, Any]:
    return site.state() | {"VMs that were shut down": sorted(site.cluster.stopped)}


def _differences(expected: Site, actual: Site) -> dict[str, Any]:
    old, new = _ends(expected), _ends(actual)
    return {key: (old[key], new[key]) for key in old if old[key] != new[key]}
