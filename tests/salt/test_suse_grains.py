"""Each system of SUSE is told by the grains that Salt's own code makes of its os-release."""

from __future__ import annotations

import pytest
from salt.grains import core

from kvmha.core.errors import KvmhaError
from kvmha.stack.host import platforms

SLES_15 = ("SLES 15", 2)
SLES_16 = ("SLES 16", 3, "virtqemud")
# NAME, ID, VERSION_ID and CPE_NAME of /etc/os-release, and the platform: its name, the version of
# corosync and libvirt's service. Or the words for a system that is not supported.
SYSTEMS = [
    ("SLES", "sles", "15.5", "suse:sles:15:sp5", (*SLES_15, "libvirtd")),
    ("SLES", "sles", "15.7", "suse:sles:15:sp7", (*SLES_15, "virtqemud")),
    ("SLES_SAP", "sles_sap", "15.6", "suse:sles_sap:15:sp6", (*SLES_15, "virtqemud")),
    ("SLES", "sles", "16.0", "suse:sles:16:16.0", SLES_16),
    ("SLES_SAP", "sles_sap", "16.0", "suse:sles_sap:16:16.0", SLES_16),
    (
        *("openSUSE Leap", "opensuse-leap", "15.6", "opensuse:leap:15.6"),
        ("openSUSE Leap 15", 2, "virtqemud"),
    ),
    (
        *("openSUSE Leap", "opensuse-leap", "16.0", "opensuse:leap:16.0"),
        ("openSUSE Leap 16", 3, "virtqemud"),
    ),
    ("SLES", "sles", "12.5", "suse:sles:12:sp5", "SLES 12.5"),
    (
        *("SL-Micro", "sl-micro", "6.1", "suse:sl-micro:6.1"),
        "SL-Micro 6.1",
    ),
    (
        *("openSUSE Tumbleweed", "opensuse-tumbleweed", "20261210", "opensuse:tumbleweed:20261210"),
        "openSUSE Tumbleweed 20261210",
    ),
]
pytestmark = pytest.mark.tries(
    "grains",
    stand_in="Salt reads an os-release like theirs",
    on=[
        "SLES 15 SP4",
        "SLES 15 SP5",
        "SLES 15 SP6",
        "SLES 15 SP7",
        "Leap 15.6",
        "SLES 16",
        "Leap 16",
    ],
)
# What the package lsb-release adds to the grains, where it is installed.
LSB = {"lsb_distrib_id": "openSUSE", "lsb_distrib_codename": "n/a"}


def grains(name: str, system: str, release: str, cpe: str, lsb: dict[str, str]) -> dict[str, str]:
    """Return the grains that Salt makes of an os-release."""
    os_release = {"NAME": name, "ID": system, "ID_LIKE": "suse", "VERSION_ID": release}
    os_release |= {"PRETTY_NAME": f"{name} {release}", "CPE_NAME": f"cpe:/o:{cpe}"}
    first = core._os_release_to_grains(os_release)
    del first["osrelease"]  # as _linux_distribution_data does
    known = {"lsb_distrib_release": release} | lsb if lsb else {}
    legacy = core._legacy_linux_distribution_data(first | known, os_release, not lsb)
    return legacy | core._osrelease_data(legacy["os"], legacy["osfullname"], legacy["osrelease"])


@pytest.mark.parametrize("lsb", [{}, LSB], ids=["os-release", "lsb-release"])
@pytest.mark.parametrize("system", SYSTEMS, ids=lambda each: each[3])
def test_the_platform_is_that_of_the_system(system, lsb):
    *release, platform = system
    own_grains = grains(*release, lsb)
    try:
        chosen = platforms.for_grains(own_grains)
    except KvmhaError as error:
        assert error.message.partition(" (")[0] == platform, own_grains
    else:
        assert (chosen.name, chosen.corosync, chosen.libvirt_service) == platform, own_grains
