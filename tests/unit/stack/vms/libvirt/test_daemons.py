"""The libvirt daemon that kvmha starts is the one that the host has chosen."""

from __future__ import annotations

import pytest

from kvmha.core.runner import Result, Runner
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt import daemons

RUNS, AT_BOOT = ("loaded", "active", "enabled"), ("loaded", "inactive", "enabled")
OFF, MASKED = ("loaded", "inactive", "disabled"), ("masked", "inactive", "masked")


def sles(release):
    return {"os_family": "Suse", "os": "SUSE", "osmajorrelease": 15, "osrelease": release}


class Systemd(Runner):
    def __init__(self, units):
        super().__init__()
        self.units = units

    def run(self, argv, **_options):
        self.started += 1
        text = "LoadState={}\nActiveState={}\nUnitFileState={}\n"
        blocks = (text.format(*self.units.get(unit, OFF)) for unit in argv[3:])
        return Result(tuple(argv), 0, "\n".join(blocks), "", 0)


@pytest.fixture(autouse=True)
def both_installed(tmp_path, monkeypatch):
    for name in ("libvirtd", "virtqemud"):
        (tmp_path / f"{name}.service").touch()
    monkeypatch.setattr(daemons, "UNITS", (tmp_path,))
    (tmp_path / "etc").mkdir()
    monkeypatch.setattr(daemons.services, "UNIT_FOLDER", tmp_path / "etc")


@pytest.mark.parametrize(
    ("release", "units", "expected"),
    [
        ("15.6", {}, "virtqemud"),
        ("15.5", {}, "libvirtd"),
        ("15.6", {"libvirtd.socket": RUNS}, "libvirtd"),
        ("15.6", {"libvirtd.service": AT_BOOT}, "libvirtd"),
        ("15.6", {"virtqemud.service": MASKED}, "libvirtd"),
        ("15.6", {"libvirtd.service": RUNS, "virtqemud.socket": RUNS}, "libvirtd"),
        ("15.6", {"libvirtd.service": AT_BOOT, "virtqemud.socket": RUNS}, "virtqemud"),
        ("15.5", {"virtqemud.socket": RUNS}, "virtqemud"),
    ],
)
def test_the_daemon_in_use_wins_over_that_of_the_platform(release, units, expected):
    assert daemons.service(Systemd(units), sles(release)) == expected


def test_no_modular_socket_is_started_beside_libvirtd(example):
    spec, host = load(example("networks_pools")), Systemd({"libvirtd.service": RUNS})
    assert daemons.sockets(host, spec, sles("15.6")) == ("libvirtd.socket",)


@pytest.mark.parametrize(
    ("pillar", "installed", "masked", "expected"),
    [
        ("lab", "qemu network nwfilter secret proxy", "", "qemu network nwfilter secret"),
        ("lab", "qemu network nodedev secret", "networkd.socket secretd.service", "qemu nodedev"),
        ("networks_pools", "qemu", "", "qemu network storage"),
        ("lab", "", "", "qemu network nodedev nwfilter secret storage"),
    ],
)
def test_each_driver_gets_its_socket(pillar, installed, masked, expected, *, example, tmp_path):
    (tmp_path / "virtqemud.service").unlink()
    for driver in installed.split():
        (tmp_path / f"virt{driver}d.service").touch()
    for unit in masked.split():
        (tmp_path / f"etc/virt{unit}").symlink_to("/dev/null")
    sockets = daemons.sockets(Systemd({}), load(example(pillar)), sles("15.6"))
    assert sockets == tuple(f"virt{driver}d.socket" for driver in expected.split())


def test_a_network_filter_gets_its_socket_before_the_driver_is_installed(example, changed):
    filtered = {"devices": {"interfaces": [{"filterref": {"filter": "clean-traffic"}}]}}
    spec = load(changed(example("lab"), {"vms[0].domain": filtered}))
    assert "virtnwfilterd.socket" in daemons.sockets(Systemd({}), spec, sles("15.6"))


def test_systemd_is_not_asked_where_there_is_no_choice(tmp_path):
    (tmp_path / "virtqemud.service").unlink()
    host = Systemd({})
    assert (daemons.service(host, sles("15.5")), host.started) == ("libvirtd", 0)
