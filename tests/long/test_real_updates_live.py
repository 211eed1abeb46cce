"""A rolling patch installs Debian's own update of QEMU, while the Linux guest migrates live."""

from __future__ import annotations

import subprocess

import pytest

from tests.long.day_two import boots, edited, lived_in, run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3600)]

PACKAGES = ("qemu-system-x86", "qemu-system-common", "qemu-system-data", "qemu-utils")
_INSTALLED = f"dpkg-query -Wf '${{Version}}' {PACKAGES[0]}"


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    with lived_in("updates", tmp_path_factory.mktemp("lab"), linux=True) as made:
        yield made


def oldest_in_the_archive(folder) -> None:
    """Debian's security archive keeps its last version when a point release has a newer one."""
    for package in PACKAGES:
        rows = subprocess.check_output(["apt-cache", "madison", package], text=True).splitlines()
        version = rows[-1].split("|")[1].strip()
        subprocess.run(
            ["apt-get", "-qq", "download", f"{package}={version}"], cwd=folder, check=True
        )


def running_qemu(story) -> str:
    host = story.lab.node(story.host_of("web1"))
    return host.run("/proc/$(cat /run/libvirt/qemu/web1.pid)/exe --version").stdout


def test_the_guest_ends_in_the_new_qemu_with_every_write_and_without_a_restart(story, tmp_path):
    if story.lab.spec.release != "bookworm":
        pytest.skip("the older packages come from this machine's archive")
    new = story.nodes[0].run(_INSTALLED).stdout
    oldest_in_the_archive(tmp_path)
    for node in story.nodes:
        node.run(f"mount -t hostfs -o ro,{tmp_path} none /mnt")
        node.run("dpkg --install /mnt/*.deb && umount /mnt && sync", timeout=600)
    if (old := story.nodes[0].run(_INSTALLED).stdout) == new:
        pytest.skip(f"Debian's archive has only QEMU {new} at present")
    with edited(story) as pillar:
        pillar["vms"][0]["migrate"] = True
    story.deploy()
    guest = story.guest("web1")
    run(story, "restart_vm web1 confirm=web1")
    before, booted = guest.wait(), boots(story)
    assert old in running_qemu(story)

    run(story, "patch confirm=alpha")

    assert set(story.everywhere(_INSTALLED).values()) == {new}
    assert new in running_qemu(story)
    assert guest.status().boot == before.boot and not guest.losses(before)
    assert boots(story) == booted, "no host needs a reboot for QEMU"
    assert "up to date" in run(story, "patch confirm=alpha")
