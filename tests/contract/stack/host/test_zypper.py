"""The cluster's packages on SLES, with the real zypper: installed, or refused with the way out."""

from __future__ import annotations

import platform
import re
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pillar import load
from tests.contract.stack.host.suse_host import Host

pytestmark = pytest.mark.tries(
    "packages",
    stand_in="zypper and rpm, with packages made of Debian's",
    on=["SLES 15 SP7", "SLES 16"],
)


@pytest.fixture(name="pillar")
def example_pillar(example):
    return example("three_node")


def make_host(folder: Path, pillar, release: str = "15.7") -> Host:
    grains = {"os_family": "Suse", "osmajorrelease": int(release[:2]), "osrelease": release}
    packages = packages_for(platforms.for_grains(grains), load(pillar))
    return Host(folder, (*packages, "chrony"), release)


def way_out(ret) -> str:
    """Return the command that a refusal names."""
    assert ret["result"] is False, ret
    return re.search(r"\(hint: (.*)\)", ret["comment"])[1]


def test_packages_are_installed_once(example, tmp_path):
    pillar = example("gfs2")  # SLES 16 has no OCFS2
    with make_host(tmp_path, pillar, "16.0") as host:
        pillar["monitoring"] = {"exporter": True}  # which its repository lacks
        assert host.install(pillar, test=True)["result"] is None
        first = host.install(pillar)
        assert first["result"] is True, first["comment"]
        installed = host.run("rpm -qa --qf '%{name} '").split()
        assert {"patterns-ha-ha_sles", "sbd", "fence-agents-sbd"} <= set(installed)
        assert host.install(pillar)["changes"] == {}


@pytest.mark.slow
def test_each_refusal_names_the_command_that_leads_on(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        host.run("zypper modifyrepo --disable ha && zypper addlock 'sb*'")
        refused = host.install(pillar, test=True)
        assert re.match(r"no repository of this host has .*patterns-ha-ha_sles", refused["comment"])
        assert way_out(refused) == "zypper modifyrepo --enable ha"
        host.run(way_out(refused))

        refused = host.install(pillar)
        assert refused["comment"].startswith("locked packages: sbd (")
        assert way_out(refused) == "zypper removelock 'sb*'"
        host.run(way_out(refused))
        assert host.install(pillar)["result"] is True


@pytest.mark.slow
def test_an_immutable_host_is_refused_even_with_all_packages(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        host.run("rpm -U --force --noscripts packages/*/*.rpm")
        host.write("usr/sbin/transactional-update", "")  # a stand-in
        host.run("mount -t overlay -o lowerdir=$PWD/usr:/usr overlay /usr")  # read-only
        assert "writable root filesystem" in way_out(host.install(pillar, test=True))


def test_the_plan_names_a_kernel_that_a_module_package_brings(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        assert "new kernel, kernel-default" in host.install(pillar, test=True)["plan"]["notes"][0]
        host.run("zypper -n install kernel-default")
        assert host.install(pillar, test=True)["plan"]["notes"] == []


BROKEN = "[broken]\nbaseurl=dir:/nowhere\nenabled=1\n"


def test_a_broken_repository_stops_nothing_that_others_have(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        host.write("etc/zypp/repos.d/broken.repo", BROKEN)
        installed = host.install(pillar)
        assert installed["result"] is True, installed["comment"]


@pytest.mark.slow
def test_an_update_explains_a_broken_repository_and_a_failed_script(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        host.run("rpm -i packages/*/sbd-*.rpm")
        host.offer_update("sbd", script="exit 1")
        host.write("etc/zypp/repos.d/broken.repo", BROKEN)
        assert "cannot refresh all repositories: broken (" in host.patch(pillar)
        host.run("zypper modifyrepo --disable broken")
        assert "updated 1 package, but the script of a package failed" in host.patch(pillar)
        assert host.patch(pillar) == ""


def test_who_has_the_repository_is_told(pillar, tmp_path):
    with make_host(tmp_path, pillar) as host:
        host.run("zypper removerepo ha")
        assert way_out(host.install(pillar)).startswith(
            f"SUSEConnect -p sle-ha/15.7/{platform.machine()} -r CODE"
        )
        host.write("etc/zypp/repos.d/susemanager:channels.repo", "# Channels managed by a server\n")
        assert "Software > Software Channels" in way_out(host.install(pillar))


@pytest.mark.slow
@pytest.mark.parametrize("other", ["zypper -n install slow", "rpm -i packages/*/slow-*.rpm"])
def test_other_package_manager_is_waited_for_and_named(pillar, tmp_path, other):
    with make_host(tmp_path, pillar) as host, host.started(other):
        eventually(lambda: "" if (tmp_path / "run/begun").exists() else other, timeout=120)
        refused = host.prepared(["sbd"])
        assert re.search(rf"\b{other.partition(' ')[0]} \(process \d+\) holds the package", refused)
        host.write("run/go-on", "")
        host.run(refused.partition("to wait until it exits: ")[2])
        assert host.prepared(["sbd"]) == ""
