"""The small site is built by docs/how-to/small-site.md, from its example pillar.

The lab has one switch, no time server and less memory, and its guests are emulated. Its Linux
guest is a STAND-IN for both images: in payroll, it does not get past UEFI.
"""

from __future__ import annotations

import json

import pytest
import yaml

from kvmha.core import files
from lab import bmc, control, nas, san
from lab.model import MASTER_ADDRESS
from tests.cluster import uplinks
from tests.long.day_two import add_addresses, edited, set_secrets
from tests.long.pages import Page, typed
from tests.pieces import pillars
from tests.support import receivers

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
PAGE, STEPS = Page("how-to/small-site.md"), "Build the site"
IMAGES = """set -e; mkdir /srv/guests/images; cd /srv/guests/images
salt-call cp.get_file salt://kvmha-lab/linux.img /tmp/linux.img
qemu-img convert -O qcow2 /tmp/linux.img linux.qcow2; cp linux.qcow2 windows.qcow2
"""


def with_own_values(mail_port):
    """Return the example with the names, addresses and sizes of the lab."""
    text = (pillars.EXAMPLES / "small_site.sls").read_text()
    site, lab = yaml.safe_load(text)["kvmha"], pillars.on_old_san()["kvmha"]
    del site["time"]
    site |= {key: lab[key] for key in ("corosync", "deadlines", "cib")}
    site["fencing"]["sbd"]["watchdog_module"] = "softdog"
    for node, board, own in zip(
        site["nodes"], site["fencing"]["devices"], lab["nodes"], strict=True
    ):
        name, links = own["name"], [*own["links"], f"10.0.56.{own['id']}"]
        node |= {"name": name, "links": links, "capacity": {"memory": "800MiB"}}
        login = {"ip": MASTER_ADDRESS, "ipport": bmc.port(name), "username": bmc.USER, "cipher": 3}
        board |= {"nodes": [name], "params": board["params"] | login}
    storage, own = site["storage"], lab["storage"]
    storage["iscsi"]["targets"][0] |= own["iscsi"]["targets"][0] | {"secret": "array"}
    storage["multipath"]["blacklist"] = own["multipath"]["blacklist"]
    storage["iscsi"]["initiator_prefix"] = own["iscsi"]["initiator_prefix"]  # the hosts are clones
    for alias, lun in zip(storage["multipath"]["aliases"], (2, 1), strict=True):
        alias["wwid"] = san.wwid(lun)
    site["notifications"]["mail"] |= {
        "server": MASTER_ADDRESS,
        "port": mail_port,
        "starttls": False,
    }
    for number, vm in enumerate(site["vms"], 201):
        vm |= {"type": "qemu", "memory": "160MiB", "vcpus": 1, "start_timeout": "10min"}
        vm["interfaces"] = [{"bridge": "br42", "mac": f"52:54:00:56:02:{number:02x}"}]
        vm["disks"] = [disk | {"size": "64MiB"} for disk in vm["disks"]]
        address, checks = f"192.168.56.{number}", vm.get("monitor", {})
        ours = {"tcp": {"host": address, "port": 80}, "http": {"url": f"http://{address}/"}}
        checks |= {kind: check for kind, check in ours.items() if kind in checks}
    return site


@pytest.fixture(scope="module")
def site(story):
    """Prepare what the page lists; yield the pillar."""
    san.grow(story.lab.spec, 1, 2048)
    add_addresses(story)
    for node in story.nodes:
        uplinks.set_up(node)
    story.nodes[0].run(f"mkdir -p {nas.MOUNT}/works")
    set_secrets(story, {"bmc": bmc.PASSWORD, "array": san.PASSWORD})
    files.make_folder(folder := story.lab.paths.root / "receivers")
    with receivers.started(folder, MASTER_ADDRESS, control.inside(story.lab.paths)) as servers:
        yield with_own_values(servers.smtp)


def test_the_cluster_is_built_without_its_vms(story, site):
    path = story.lab.paths.salt / "srv/pillar/kvmha.sls"
    path.write_text(json.dumps({"kvmha": site}))
    assert "No errors" in typed(story, f"kvmha check {path}")
    with edited(story) as pillar:
        del pillar["placement"], pillar["vms"]
    PAGE.follow(story, STEPS)
    assert all(story.everywhere("findmnt -t gfs2 /srv/guests").values())


def test_the_vms_are_added(story, site):
    story.nodes[0].run(IMAGES)
    with edited(story) as pillar:
        pillar.update(site)
    PAGE.follow(story, STEPS)
    hosts = {vm["name"]: story.host_of(vm["name"]) for vm in site["vms"]}
    assert all(hosts.values()) and hosts["dns1"] != hosts["dns2"]
    assert story.deploy()["changes"] == 0


@pytest.mark.disrupts(hosts=4, vms=["*"], reverts=["kvmha-acceptance"])
def test_the_site_is_accepted_and_a_backup_is_proven(story, site):
    assert "Page:" in PAGE.follow(story, STEPS, 1)
    assert story.nodes[0].run(f"ls {site['vm_backups']['directory']}/works/erp").stdout
