"""Choosing a platform from grains."""

from __future__ import annotations

import re

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for, refuse_unavailable
from kvmha.stack.pillar import load
from tests.support.check_all import check_all

KNOWN = [
    ({"os_family": "Debian", "os": "Debian", "osmajorrelease": 12}, "Debian"),
    ({"os_family": "Debian", "os": "Ubuntu", "osmajorrelease": 24}, "Debian"),
    ({"os_family": "Suse", "os": "SLES", "osmajorrelease": 15, "osrelease": "15.5"}, "SLES 15"),
    (
        {"os_family": "Suse", "os": "SLES_SAP", "osmajorrelease": "15", "osrelease": "15.4"},
        "SLES 15",
    ),
    ({"os_family": "Suse", "os": "SUSE", "osmajorrelease": 15, "osrelease": "15.7"}, "SLES 15"),
    (
        {"os_family": "Suse", "os": "Leap", "osmajorrelease": 15, "osrelease": "15.6"},
        "openSUSE Leap 15",
    ),
    ({"os_family": "Suse", "os": "SLES", "osmajorrelease": 16, "osrelease": "16.0"}, "SLES 16"),
    ({"os_family": "RedHat", "os": "Rocky", "osmajorrelease": 9}, "RHEL 9"),
]


@check_all(("grains", "name"), KNOWN)
def test_known_platform_is_chosen(grains, name):
    assert platforms.for_grains(grains).name == name


def test_only_the_salt_projects_python_needs_a_spare():
    for python, is_needed in (("/opt/saltstack/salt/bin/python3.10", True), ("/bin/python", False)):
        platform = platforms.for_grains(KNOWN[0][0] | {"pythonexecutable": python})
        assert ("python3-lxml" in platform.packages) is is_needed


@check_all(
    "grains",
    [
        {},
        {"os_family": "Debian", "os": "Debian", "osmajorrelease": 11},
        {"os_family": "Debian", "os": "Ubuntu", "osmajorrelease": 20},
        {"os_family": "Suse", "os": "SLES", "osmajorrelease": 12},
        {"os_family": "Suse", "os": "SLES", "osmajorrelease": 15, "osrelease": "15.3"},
        {"os_family": "RedHat", "os": "CentOS", "osmajorrelease": 7},
        {"os_family": "Windows", "os": "Windows", "osmajorrelease": "2022Server"},
    ],
)
def test_unknown_platform_is_refused_naming_what_is_supported(grains):
    with pytest.raises(KvmhaError, match=r"not a supported platform.*SLES 15 SP4"):
        platforms.for_grains(grains)


@check_all(("release", "service"), [("15.5", "libvirtd"), ("15.6", "virtqemud")])
def test_libvirt_is_modular_since_service_pack_six(release, service):
    grains = {"os_family": "Suse", "os": "SLES", "osmajorrelease": 15, "osrelease": release}
    assert platforms.for_grains(grains).libvirt_service == service


EVERY = {release.name: release.platform for release in platforms.RELEASES}
SUSE = {name: platform for name, platform in EVERY.items() if platform.family == "Suse"}


def test_every_platform_can_fence_names_each_package_once_and_says_where_from():
    for platform in EVERY.values():
        assert platform.fencing_agent in ("external/sbd", "fence_sbd")
        assert len(set(platform.packages)) == len(platform.packages)
        assert platform.sources


@check_all("platform", EVERY)
def test_what_a_platform_lacks_is_refused_and_the_hint_leads_on(platform, example, changed):
    spec = load(example("lab"))
    if "ocfs2" in platform.filesystems:
        refuse_unavailable(platform, spec)
        return
    line = (
        rf"filesystems\[0\]\.type: {platform.name} does not support ocfs2 \(hint: set it to (\w+)"
    )
    with pytest.raises(KvmhaError, match=line) as refused:
        refuse_unavailable(platform, spec)
    (other,) = re.findall(line, str(refused.value))
    refuse_unavailable(
        platform, load(changed(example("lab"), {"storage.filesystems[0].type": other}))
    )


@check_all("release", ["15.4", "15.5", "15.6", "15.7"])
def test_sles_15_has_gfs2_from_service_pack_seven(release, example):
    platform = platforms.for_grains(
        {"os_family": "Suse", "osmajorrelease": 15, "osrelease": release}
    )
    spec = load(example("gfs2"))
    assert ("gfs2" in platform.filesystems) is (release == "15.7")  # what kvmha.init offers
    if release == "15.7":
        refuse_unavailable(platform, spec)
        return
    with pytest.raises(KvmhaError, match=r"only from SLES 15 SP7 \(hint: set it to ocfs2"):
        refuse_unavailable(platform, spec)


@check_all("platform", SUSE)
def test_suse_has_the_kernels_modules_for_clusters_in_packages(platform, example):
    packages = packages_for(platform, load(example("gfs2")))
    assert {"dlm-kmp-default", "gfs2-kmp-default", "gfs2-utils"} <= set(packages)
    assert ("ocfs2-kmp-default" in packages) is ("ocfs2" in platform.filesystems)


@check_all(
    ("name", "more"),
    [
        ("lab", []),
        ("diskless", []),
        ("two_node_qdevice", ["corosync-qdevice"]),
        ("ipmi", ["fence-agents", "ipmitool"]),
        ("pdu", ["fence-agents"]),
    ],
)
def test_packages_come_with_the_choice_that_needs_them(name, more, example):
    packages = packages_for(platforms.DEBIAN, load(example(name)))
    assert list(packages) == [*platforms.DEBIAN.packages, *more]


def test_only_a_check_over_https_brings_curl(example, changed):
    for scheme in ("http", "https"):
        spec = load(changed(example("lab"), {"vms[0].monitor.http.url": f"{scheme}://web1/"}))
        assert ("curl" in packages_for(platforms.DEBIAN, spec)) == (scheme == "https")


def test_any_key_of_a_seed_brings_xorriso(example, changed):
    for key in ("user_data", "meta_data", "network_config"):
        spec = load(changed(example("lab"), {"vms[0].seed": {key: "a: b"}}))
        assert "xorriso" in packages_for(platforms.DEBIAN, spec), key


@check_all(
    ("family", "system", "release", "more"),
    [
        ("Suse", "SLES", "15.5", False),
        ("Suse", "SLES", "15.6", True),
        ("Suse", "SLES", "16.0", True),
        ("RedHat", "RHEL", "9.6", True),
        ("Debian", "Debian", "12", False),
        ("Debian", "Debian", "13", True),
        ("Debian", "Ubuntu", "24.04", False),
        ("Debian", "Ubuntu", "26.04", True),
    ],
)
def test_virtlockd_is_a_package_of_its_own_since_libvirt_9_2(
    family, system, release, more, example
):
    grains = {"os_family": family, "os": system, "osrelease": release}
    platform = platforms.for_grains(grains | {"osmajorrelease": int(release.partition(".")[0])})
    packages = packages_for(platform, load(example("live_migration")))
    assert ("libvirt-daemon-plugin-lockd" in packages) is more


def test_debian_13_has_the_kinds_of_pools_in_packages(example):
    spec = load(example("networks_pools"))
    more = {"libvirt-daemon-driver-storage-logical"}
    assert more <= {*packages_for(platforms.DEBIAN_13, spec)}
    assert not more & {*packages_for(platforms.DEBIAN, spec)}


@check_all(("release", "more"), [("12", []), ("13", ["python3-pacemaker"])])
def test_debian_13_gets_what_pacemaker_3_runs_external_sbd_with(release, more):
    grains = {"os_family": "Debian", "os": "Debian", "osmajorrelease": int(release)}
    assert [*platforms.for_grains(grains).packages] == [*platforms.DEBIAN.packages, *more]


@pytest.mark.parametrize(
    ("agent", "package"),
    [
        ("fence_ipmilan", "fence-agents-ipmilan"),
        ("fence_idrac", "fence-agents-ipmilan"),
        ("fence_apc_snmp", "fence-agents-apc-snmp"),
        ("fence_ilo", "fence-agents-ilo2"),
        ("fence_ilo4_ssh", "fence-agents-ilo-ssh"),
        ("fence_redfish", "fence-agents-redfish"),
        ("fence_shelly_gen2", "fence-agents-shelly"),
        ("fence_xvm", "fence-virt"),
        ("external/ssh", None),
    ],
)
@pytest.mark.parametrize(
    "platform", [platforms.SLES_16, platforms.DEBIAN_13], ids=lambda each: each.name
)
def test_a_split_fence_agent_brings_its_own_package(platform, agent, package, example, changed):
    device = {"name": "one", "agent": agent, "nodes": ["ha-host1"]}
    spec = load(changed(example("lab"), {"fencing.devices": [device]}))
    more = set(packages_for(platform, spec)) - {*platform.packages}
    assert more - {"ipmitool"} == ({package} if package else set())


def test_debian_writes_the_package_of_an_agent_in_its_own_way(example, changed):
    device = {"name": "one", "agent": "fence_lindypdu", "nodes": ["ha-host1"]}
    spec = load(changed(example("lab"), {"fencing.devices": [device]}))
    assert "fence-agents-lindy-pdu" in packages_for(platforms.DEBIAN_13, spec)
    assert "fence-agents-lindypdu" in packages_for(platforms.SLES_16, spec)


@pytest.mark.parametrize("agent", ["fence_ipmilan", "fence_idrac", "fence_ilo4", "external/ipmi"])
def test_agents_that_speak_ipmi_bring_its_tool(agent, example, changed):
    """Debian's fence-agents neither requires nor recommends it."""
    device = {"name": "one", "agent": agent, "nodes": ["ha-host1"]}
    spec = load(changed(example("lab"), {"fencing.devices": [device]}))
    assert "ipmitool" in packages_for(platforms.DEBIAN, spec)


@check_all("platform", SUSE)
def test_suse_names_the_clusters_packages_whatever_the_pattern_holds(platform):
    needed = {"corosync", "libdlm", "pacemaker", "pacemaker-cli", "resource-agents", "sbd"}
    assert needed <= {*platform.packages}
    assert ("cluster-glue" in platform.packages) is (platform.fencing_agent == "external/sbd")


@check_all("platform", SUSE)
def test_tcp_brings_virtproxyd_where_libvirt_is_modular(platform, example, changed):
    for transport in ("ssh", "tcp"):
        spec = load(changed(example("live_migration"), {"libvirt.migration.transport": transport}))
        is_needed = (transport, platform.libvirt_service) == ("tcp", "virtqemud")
        assert ("libvirt-daemon-proxy" in packages_for(platform, spec)) is is_needed


@check_all("platform", SUSE)
def test_a_network_filter_brings_its_driver(platform, example, changed):
    filtered = {"devices": {"interfaces": [{"filterref": {"filter": "clean-traffic"}}]}}
    plain, spec = load(example("lab")), load(changed(example("lab"), {"vms[0].domain": filtered}))
    more = {*packages_for(platform, spec)} - {*packages_for(platform, plain)}
    assert more == {"libvirt-daemon-driver-nwfilter"}
