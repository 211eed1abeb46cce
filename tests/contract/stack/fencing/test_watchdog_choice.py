"""A host with several watchdogs, in a folder that stands for its root; no real one is opened."""

from __future__ import annotations

import shutil

import pytest

from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.plan import Disruption
from kvmha.core.runner import Result
from kvmha.stack.corosync import started_with
from kvmha.stack.fencing import desired_sbd, sbd, watchdog, watchdog_reset
from kvmha.stack.fencing.desired_watchdog import RULE_FILE
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.pillar import load
from kvmha.stack.services.restarts import outstanding
from tests.contract.stack.fencing.test_sbd_node import CONFIG, Node

LINK = "/dev/watchdog-by-driver/hpwdt"
# What sbd 1.5.2 prints for a file that is no watchdog.
NO_RESET = """\
Initializing /dev/watchdog1 with a reset countdown of 15 seconds ...
Failed to initialize watchdog!!!

Discovered 0 watchdog devices:
"""


class Server(Node):
    """Has the watchdogs of ``modules``, in this order; udev names that of hpwdt by our rule."""

    def __init__(self, root, *modules, active="inactive"):
        super().__init__(root, active=active)
        self.boot(*modules)

    def boot(self, *modules):
        for folder in ("sys", "dev"):
            shutil.rmtree(self.root / folder, ignore_errors=True)
        for module in modules:
            self.load(module)

    def load(self, module):
        name = f"watchdog{len(watchdog.drivers(self.root))}"
        device, driver = (
            self.root / "sys/class/watchdog" / name / "device",
            self.root / "sys" / module,
        )
        for folder in (device, driver, self.root / "sys/module" / module, self.root / "dev"):
            folder.mkdir(parents=True, exist_ok=True)
        (device / "driver").symlink_to(driver)
        (driver / "module").symlink_to(self.root / "sys/module" / module)
        for node in ("watchdog", name):
            (self.root / "dev" / node).touch()
        self.udev()

    def udev(self):
        link, rule = self.root / LINK[1:], self.root / RULE_FILE[1:]
        target = watchdog.kernel_name(LINK, self.root)
        if rule.exists() and target != LINK and not link.exists():
            link.parent.mkdir()
            link.symlink_to(self.root / target[1:])

    def run(self, argv, **options):
        if argv[0] == "modprobe":
            self.load(argv[-1])
        elif argv[:2] == ["udevadm", "trigger"]:
            self.udev()
        elif argv[0] == "sbd":
            self.ran.append(list(argv))
            return Result(tuple(argv), 1, NO_RESET, "", 0.0)
        else:
            return super().run(argv, **options)
        return Result(tuple(argv), 0, "", "", 0.0)

    def deploy(self, spec):
        plan = sbd.apply_node(self, spec, CONFIG, None, self.root)
        assert not sbd.plan_node(self, spec, CONFIG, self.root)
        return plan

    def device(self):
        return sysconfig.parse((self.root / CONFIG[1:]).read_text())["SBD_WATCHDOG_DEV"]


@pytest.fixture
def spec(example, changed):
    return load(changed(example("lab"), {"fencing.sbd.watchdog_module": "hpwdt"}))


@pytest.mark.parametrize("loaded", [["iTCO_wdt"], ["iTCO_wdt", "hpwdt"], ["hpwdt", "iTCO_wdt"]])
def test_sbd_gets_the_watchdog_of_its_driver_whatever_its_number(tmp_path, spec, loaded):
    server = Server(tmp_path, *loaded)
    server.deploy(spec)
    assert server.device() == LINK
    rule = 'SUBSYSTEM=="watchdog", DRIVERS=="hpwdt", SYMLINK+="watchdog-by-driver/hpwdt"\n'
    assert (tmp_path / RULE_FILE[1:]).read_text().endswith(rule)
    for order in (["hpwdt", "iTCO_wdt"], ["iTCO_wdt", "hpwdt"], ["hpwdt"]):
        server.boot(*order)
        assert not sbd.plan_node(server, spec, CONFIG, tmp_path)
        found = watchdog.facts(spec.fencing.sbd, tmp_path)["watchdog_device"]
        assert found == f"/dev/watchdog{order.index('hpwdt')}"


@pytest.mark.parametrize("loaded", [[], ["hpwdt"]])
def test_the_only_watchdog_keeps_its_name(tmp_path, spec, loaded):
    server = Server(tmp_path, *loaded)
    server.deploy(spec)
    assert server.device() == "/dev/watchdog"
    assert not (tmp_path / RULE_FILE[1:]).exists()


def test_the_only_watchdog_is_trusted_where_the_kernel_names_no_driver(tmp_path, spec):
    server = Server(tmp_path, "hpwdt")
    shutil.rmtree(tmp_path / "sys/class/watchdog/watchdog0/device")
    assert not [note for note in server.deploy(spec).notes if "driver" in note]
    assert server.device() == "/dev/watchdog"


@pytest.mark.parametrize(
    ("order", "restarts"), [(["hpwdt", "iTCO_wdt"], 0), (["iTCO_wdt", "hpwdt"], 1)]
)
def test_a_running_node_needs_a_restart_only_if_it_feeds_another_watchdog(
    tmp_path, spec, order, restarts, monkeypatch
):
    server = Server(tmp_path, "hpwdt")
    server.deploy(spec)
    server.boot(*order)
    server.active = "active"
    assert server.deploy(spec).disruption is Disruption.NONE
    monkeypatch.setattr(started_with, "variables", lambda _: desired_sbd.settings(spec))
    changes = outstanding(server, spec, tmp_path)
    assert [(change.old, change.new) for change in changes] == [("/dev/watchdog", LINK)] * restarts


def test_a_driver_without_a_watchdog_is_refused_unless_the_node_was_set_up_so(tmp_path, spec):
    server = Server(tmp_path, "wdat_wdt")
    (tmp_path / "sys/module/hpwdt").mkdir()
    found = "not the driver of any watchdog: found /dev/watchdog0 (wdat_wdt)"
    with pytest.raises(KvmhaError) as caught:
        sbd.plan_node(server, spec, CONFIG, tmp_path)
    assert found in str(caught.value)
    modules = tmp_path / desired_sbd.MODULES_FILE[1:]
    modules.parent.mkdir(parents=True)
    modules.write_text(desired_sbd.modules_file(spec))
    assert found in server.deploy(spec).notes[-1]


def test_no_setting_names_a_watchdog_that_did_not_appear(tmp_path, spec, monkeypatch):
    def give_up(missing, **_):
        raise TimedOut(missing())

    monkeypatch.setattr(watchdog, "eventually", give_up)
    server = Server(tmp_path, "iTCO_wdt", "hpwdt")
    server.udev = lambda: None
    with pytest.raises(TimedOut, match=f"there is no {LINK}"):
        server.deploy(spec)
    assert not (tmp_path / CONFIG[1:]).exists()


@pytest.fixture
def guests(monkeypatch):
    """Return the list of the host's VMs; those of this machine do not count."""
    names = []
    monkeypatch.setattr(watchdog_reset.vm_processes, "guests", lambda: names)
    monkeypatch.setattr(watchdog_reset.vm_processes, "without_libvirt", tuple)
    monkeypatch.setattr(watchdog_reset.os, "sync", lambda: None)
    return names


@pytest.mark.usefixtures("guests")
def test_a_host_that_survives_the_test_of_its_watchdog_is_an_error(tmp_path, spec):
    server = Server(tmp_path, "iTCO_wdt", "hpwdt")
    with pytest.raises(KvmhaError, match="did not reset ha-host1 within 15s: Failed to initialize"):
        watchdog_reset.reset(server, spec, "ha-host1", "ha-host1", tmp_path)
    assert server.ran[-1] == ["sbd", "-w", "/dev/watchdog1", "-1", "15", "test-watchdog"]


@pytest.mark.parametrize(
    "case",
    [
        ("ha-host2", "inactive", [], "this host is ha-host2, not ha-host1"),
        ("ha-host1", "active", [], "corosync runs, pacemaker runs, sbd runs"),
        ("ha-host1", "inactive", ["web1"], "VM web1 runs"),
    ],
)
def test_a_host_in_use_is_not_reset(tmp_path, spec, guests, case):
    here, active, vms, message = case
    server = Server(tmp_path, "hpwdt", active=active)
    guests += vms
    with pytest.raises(KvmhaError, match=message):
        watchdog_reset.reset(server, spec, "ha-host1", here, tmp_path)
    assert not [argv for argv in server.ran if argv[0] == "sbd"]
