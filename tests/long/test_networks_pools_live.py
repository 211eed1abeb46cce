"""libvirt's networks, pools and volumes come on every node of the breadth lab, and go again."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.support.real import disks

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
PILLAR = Path(__file__).parents[2] / "pillar" / "examples" / "lab_breadth.sls"
FOLDER = "/var/lib/libvirt/scratch"
# Those with a bridge of libvirt's own need firewall rules that the lab's kernel does not have.
COME = {
    "networks": [
        {"name": "plug", "type": "bridge", "bridge": "br-plug"},
        {"name": "tap", "type": "direct", "dev": "vec0", "mode": "private"},
        {"name": "default", "type": "nat", "state": "absent"},
    ],
    "pools": [
        {
            "name": "scratch",
            "type": "dir",
            "path": FOLDER,
            "volumes": [{"name": "one.qcow2", "size": "8MiB", "format": "qcow2"}],
        }
    ],
}
STATES = [
    *("network_defined plug", "network_defined tap", "network_absent default"),
    *("pool_defined scratch", "volume_present scratch/one.qcow2"),
]


def spec_with(libvirt: dict[str, Any], **more: Any) -> dict[str, Any]:
    spec = yaml.safe_load(PILLAR.read_text(encoding="utf-8"))["kvmha"]
    spec["libvirt"] = {**spec.get("libvirt", {}), **libvirt}
    return {**spec, **more}


def states(story, words, spec):
    """Return the returns of the state ``function name`` on all nodes at once.

    Only a local call may bring a spec that names a folder which the pillar lacks.
    """
    function, name = words.split()
    argv = ["salt-call", "--out=json", "-l", "quiet", "state.single"]
    argv += [f"libvirt_domain.{function}", name, f"spec={json.dumps(spec)}"]

    def state(node):
        said = node.run(argv, check=False)
        (ret,) = json.loads(said.stdout)["local"].values()
        return ret

    with ThreadPoolExecutor() as pool:
        return list(pool.map(state, story.nodes))


def test_networks_and_pools_are_alike_on_all_nodes(story):
    spec = spec_with(COME)
    for words in STATES:
        for ret in states(story, words, spec):
            assert ret["result"] is True, ret["comment"]
    for words in STATES:
        for ret in states(story, words, spec):
            assert (ret["result"], ret["changes"]) == (True, {}), ret["comment"]
    for node in story.nodes:
        listed = node.run("virsh net-list --name --autostart; virsh pool-list --name --autostart")
        assert set(listed.stdout.split()) >= {"plug", "tap", "scratch"}
        assert "default" not in listed.stdout.split()
        assert "file format: qcow2" in node.run(f"qemu-img info {FOLDER}/one.qcow2").stdout


def test_they_go_again_and_the_volume_only_with_consent(story):
    gone = json.loads(json.dumps(COME))
    gone["pools"][0]["volumes"][0]["state"] = "absent"
    entries = set()
    for ret in states(story, "volume_absent scratch/one.qcow2", spec_with(gone)):
        assert ret["result"] is False
        entries |= {*disks.consent(ret["comment"])}
    agreed = spec_with(gone, consent={"overwrite": sorted(entries)})
    for words in ("volume_absent scratch/one.qcow2", "pool_absent scratch",
                  "network_absent plug", "network_absent tap"):  # fmt: skip
        for ret in states(story, words, agreed):
            assert ret["result"] is True, ret["comment"]
    for node in story.nodes:
        assert node.run(f"ls {FOLDER}").stdout == ""
        left = node.run("virsh net-list --all --name; virsh pool-list --all --name").stdout
        assert not {"plug", "tap", "scratch"} & set(left.split())
