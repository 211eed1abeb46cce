"""A node's steps in a change of fencing, with the real sbd, fence_legacy and cibadmin."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core import xml_text
from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.observing.facts.cib_settings import of_cib
from kvmha.observing.problems import settings
from kvmha.observing.readers import disks as readers_disks
from kvmha.operations.cluster.fencing_change import on_node
from kvmha.operations.config_backup import restore
from kvmha.operations.config_backup.reading import NodeConfig
from kvmha.stack.disks.format_sbd import Timeouts
from kvmha.stack.fencing import device_test, fencer, guard, sbd, setup
from kvmha.stack.host import host
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document, merge, watchdog_wait
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.desired import build
from tests.contract.stack.fencing.test_fencing import NODES, WATCHDOG
from tests.contract.stack.fencing.test_sbd_resource import loop_device, wait_for
from tests.support.real.cluster_of_one import Inside, started

DEBIAN = {"os": "Debian", "os_family": "Debian", "osrelease": "12", "osmajorrelease": 12}
BOARD = {"name": "board", "agent": "fence_apc", "nodes": list(NODES), "params": {"ssh": True}}
NEW = {"fencing.sbd.devices": ["/dev/disk/by-id/new"]}


@pytest.fixture
def spec_with(example, changed):
    return lambda changes: load(changed(example("lab"), changes))


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    """Return a function that gives this node the CIB and sbd's file, whose path it returns."""

    def write(spec, agent="external/sbd"):
        empty = document.EMPTY.replace("<crm_config/>", WATCHDOG)
        Path(host.CIB).write_text(merge.edit(empty, build(spec, agent, "fencing"))[0])
        (tmp_path / "sbd").write_text(f'SBD_DEVICE="{";".join(spec.fencing.disks)}"\n')
        return str(tmp_path / "sbd")

    monkeypatch.setattr(host, "CIB", str(tmp_path / "cib.xml"))
    monkeypatch.setattr(setup, "watched", lambda: None)
    monkeypatch.setenv("CIB_file", host.CIB)
    return write


def test_a_message_over_two_disks_counts_only_on_both(tmp_path):
    with loop_device(tmp_path / "old") as old, loop_device(tmp_path / "new") as new:
        for disk in (old, new):
            sbd.create(Runner(), disk, Timeouts(1, 2, allocate=1))
        send = ["sbd", "-d", old, "-d", new, "message", "elsewhere", "test"]
        for disk, is_delivered in ((old, False), (new, True)):
            sbd.allocate(Runner(), disk, ["elsewhere"])
            assert (Runner().run(send, ok=None).returncode == 0) is is_delivered


def test_an_unfinished_change_is_kept_and_reported(spec_with, deploy):
    spec = spec_with({"unmanaged": "remove"})
    deploy(spec)
    root = document.parse(host.cib())
    on_node.edit_bridge(spec, ["/dev/a", "/dev/b"], root)
    text = merge.edit(xml_text.text_of(root), build(spec, "external/sbd"))[0]
    assert 'name="sbd_device" value="/dev/a;/dev/b"' in text
    (line,) = settings._properties(spec, of_cib(spec, text).properties)
    assert "unfinished: fencing needs /dev/a and /dev/b" in line


def test_the_status_reads_the_disks_in_use_and_not_the_new_ones(spec_with, monkeypatch):
    class Look:
        spec = spec_with(NEW)

        def parts(self, readers):
            return {}, dict.fromkeys(readers, "gone")

    monkeypatch.setattr(readers_disks, "watched", lambda: ("/dev/old",))
    assert list(readers_disks.sbd_disks(Look()).unreadable) == ["/dev/old"]


def test_a_stopped_node_changes_to_diskless_and_back(spec_with, deploy, monkeypatch):
    monkeypatch.setattr(sbd, "apply_node", lambda *_: Plan())
    levels = [{"level": 1, "devices": ["sbd"]}]
    deploy(spec_with({"fencing.levels": levels}))
    for changes, wait in (({"fencing.sbd.devices": []}, 30), (NEW, 0)):
        here = NodeContext(Runner(), spec_with(changes), NODES[0], minion=Minion(grains=DEBIAN))
        assert on_node.switch_stopped(here) and not on_node.switch_stopped(here)
        assert watchdog_wait.seconds(host.cib()) == wait
        assert ("fencing-sbd" in host.cib()) is not bool(wait)
        assert pacemaker.verify(Runner(), host.CIB) == []


@pytest.mark.parametrize(
    "changes", [NEW, {"fencing.sbd.devices": []}, {"fencing": {"devices": [BOARD]}}]
)
def test_a_highstate_does_not_change_the_disks(spec_with, deploy, changes):
    config = deploy(spec_with({}))
    guard.refuse_other_disks(spec_with({}), config)
    with pytest.raises(Refused, match=r"kvmha\.deploy allow=cluster_stop"):
        guard.refuse_other_disks(spec_with(changes), config)


@pytest.mark.parametrize("name", ["board", "renamed"])
def test_a_highstate_takes_only_a_successor_that_responds(spec_with, deploy, name):
    config = deploy(spec_with({"fencing.devices": [BOARD]}))

    def check(params):
        # cluster-glue's device "null" controls nothing, and fails without its parameter.
        spec = spec_with(
            {"fencing.devices": [BOARD | {"name": name, "agent": "null", "params": params}]}
        )
        desired = build(spec, "external/sbd", "fencing")
        todo = Plan(merge.edit(host.cib(), desired)[1])
        guard.refuse_unsafe(Runner(), spec, desired, todo, config)

    check({"hostlist": "elsewhere"})
    with pytest.raises(Refused, match=f"fencing device {name}: monitor failed"):
        check({})


def test_a_new_agent_is_asked_for_each_port_without_the_old_parameters(spec_with, deploy, tmp_path):
    class Agent(Runner):
        def run(self, _argv, **options):
            script = f"! tee -a {tmp_path}/input | grep -C9 port=8"
            return super().run(["sh", "-c", script], **options)

    def errors(spec):
        desired = build(spec, "external/sbd", "fencing", {"pdu": "kept-to-itself"})
        return device_test.try_changed(Agent(), spec, host.cib(), desired)

    deploy(old := spec_with({"fencing.devices": [BOARD]}))
    assert errors(old) == {}
    strip = {"name": "board", "agent": "fence_wti", "ports": {NODES[0]: 7, NODES[1]: 8}}
    strip |= {"secrets": {"password": "pdu"}}
    error = errors(spec_with({"fencing.devices": [strip]}))["board"]
    assert error.startswith("status failed") and "kept-to-itself" not in error
    assert set((tmp_path / "input").read_text().split()) == {
        *("password=kept-to-itself", "action=monitor", "action=status", "port=7", "port=8")
    }


def test_a_highstate_keeps_the_disks_of_an_sbd_as_found(spec_with, deploy):
    config = deploy(spec_with({}), "fence_sbd")

    def check(changes):
        spec = spec_with(changes | {"as_found": ["sbd"]})
        desired = build(spec, "fence_sbd", "fencing")
        todo = Plan(merge.edit(host.cib(), desired)[1])
        guard.refuse_unsafe(Runner(), spec, desired, todo, config)

    check({"fencing.devices": [BOARD | {"agent": "fence_scsi"}]})
    with pytest.raises(Refused, match="remove sbd from as_found"):
        check(NEW)


@pytest.mark.parametrize("is_down", [False, True])
def test_all_successors_of_sbd_are_tried(spec_with, deploy, monkeypatch, is_down):
    broken = BOARD | {"agent": "null", "params": {}}
    old, new = (broken | {"name": name, "agent": "fence_scsi"} for name in ("old", "new"))
    deploy(spec_with({"fencing.devices": [broken, old]}))
    if is_down:
        monkeypatch.setattr(pacemaker, "query", lambda _: None)
    spec = spec_with({"fencing": {"devices": [broken, old, new]}})
    here = NodeContext(Runner(), spec, NODES[0], minion=Minion(grains=DEBIAN))
    errors = on_node.try_devices(here)
    assert set(errors) == {"board", "new"} and all(errors.values())


def restored(spec, backup, root):
    """Return the disks of each SBD resource, once the CIB ``backup`` is restored over ``root``."""
    here = NodeConfig(spec, NODES[0], "/none")
    saved = xml_text.text_of(here.configuration(backup))
    text = restore._cib(Runner(), here, saved, "", xml_text.text_of(root)).new
    return document.parse(text).xpath("//nvpair[@name='devices' or @name='sbd_device']/@value")


@pytest.mark.parametrize(
    ("agent", "now", "disks"),
    [
        ("fence_sbd", "changed", "/dev/disk/by-id/new"),
        ("fence_sbd", "erased", "/dev/disk/by-id/new"),
        ("fence_sbd", "changing", "/dev/a,/dev/b"),
        ("external/sbd", "changing", "/dev/a;/dev/b"),
    ],
)
def test_a_restore_keeps_the_disks_in_use(spec_with, deploy, monkeypatch, *, agent, now, disks):
    deploy(old := spec_with({}), agent)
    backup = host.cib()
    deploy(new := spec_with(NEW), agent)
    monkeypatch.setattr(setup, "watched", lambda: new.fencing.disks)
    root = document.parse(document.EMPTY if now == "erased" else host.cib())
    if now == "changing":
        on_node.edit_bridge(new, ["/dev/a", "/dev/b"], root)
    assert restored(old, backup, root) == [disks]


def test_a_restore_does_not_bring_back_a_removed_sbd(spec_with, deploy):
    deploy(spec_with({"fencing.devices": [BOARD]}))
    backup = host.cib()
    deploy(spec := spec_with({"fencing": {"devices": [BOARD]}}))
    with pytest.raises(Refused, match="the pillar has none"):
        restored(spec, backup, document.parse(host.cib()))


@pytest.mark.slow
def test_a_running_fencer_writes_to_the_bridge(example, changed, tmp_path, monkeypatch):
    with loop_device(tmp_path / "a") as old, loop_device(tmp_path / "b") as new, started() as pid:
        for disk in (old, new):
            sbd.create(Runner(), disk, Timeouts(1, 2, allocate=1))
            sbd.allocate(Runner(), disk, ["elsewhere"])
        own = {"id": "fencing-sbd", "params": {"sbd_device": old}}
        spec, node = load(changed(example("minimal"), {"cib": {"resources": [own]}})), Inside(pid)
        resources.apply(node, build(spec, "external/sbd"))
        wait_for(node, "Started")
        monkeypatch.setattr(setup, "watched", lambda: (old, new))
        on_node.set_bridge(NodeContext(node, spec, NODES[0]), [old, new])
        fencer.fence(node, "elsewhere", 40)
        assert [sbd.read_disk(it)[1] for it in (old, new)] == [{"elsewhere": "reset"}] * 2
