"""XML that libvirt refuses is not deployed; if somebody else writes it, the status says so."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited, run

pytestmark = pytest.mark.lab
FOLDER = "/srv/vmstore/ocfs1"
CONFLICT = "boot elements cannot be used together with os/boot elements"
TOO_LONG = "invalid value for boot menu timeout"


def test_a_vm_is_never_left_with_xml_that_cannot_start(story):
    host, xml = story.lab.node(story.host_of("ocfs1")), f"{FOLDER}/ocfs1.xml"
    before = host.run(f"cat {xml}").stdout
    disk = {"target": {"dev": "hda"}, "boot": {"order": 1}}
    both = {"domain": {"os": {"boot": ["cdrom", "hd"]}, "devices": {"disks": [disk]}}}
    with edited(story) as pillar:
        vms = pillar["vms"]
        pillar["vms"] = [vm | both if vm["name"] == "ocfs1" else vm for vm in vms]
    try:
        assert CONFLICT in " ".join(run(story, "deploy", 1).split())
    finally:
        with edited(story) as pillar:
            pillar["vms"] = vms
        story.lab.master.run("salt '*' saltutil.refresh_pillar wait=True", check=False)
    assert host.run(f"cat {xml}").stdout == before

    # The pillar is silent on the menu, so no deployment would repair it.
    menu = """'s,</os>,<bootmenu enable="yes" timeout="99999"/>&,'"""
    host.run(f"cp -p {xml} /root/ocfs1.xml && touch {FOLDER}/stale.raw")
    try:
        host.run(f"sed -i {menu} {xml}")
        assert TOO_LONG in " ".join(run(story, "restart_vm ocfs1 confirm=ocfs1", 1).split())
        host.run(f"sed -i 's,/disk0.raw,/stale.raw,' {xml}")
        status = " ".join(run(story, "status", 1).split())
    finally:
        host.run(f"cp /root/ocfs1.xml {xml} && rm /root/ocfs1.xml {FOLDER}/stale.raw")
    assert "ocfs1: would not start after a failure" in status and TOO_LONG in status
    assert f"but {FOLDER}/stale.raw in its XML" in status
    assert status.count("would not start") == status.count("in its XML") == 1
