"""Clusters with planted faults: what their nodes would say. Cases: tests/cases/readiness

The CIB of a case is written by Pacemaker's own tools, over the one that the pillar makes.
"""

from __future__ import annotations

import copy
import os
import subprocess
from pathlib import Path
from typing import Any

from lxml import etree

from kvmha.fencing import desired_sbd as sbd
from kvmha.pacemaker import desired as build
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib import merge as cib_merge
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec

CASES = sorted((Path(__file__).parent / "cases" / "readiness").iterdir())


def planted(spec: ClusterSpec, plant: list[list[str]], folder: Path) -> str:
    """Return the CIB of ``spec`` after the programs of ``plant`` have worked on it."""
    text, _, _ = cib_merge.edit(cib.EMPTY, build.build(spec, "external/sbd"))
    root = etree.fromstring(text.encode())
    nodes = root.find("configuration/nodes")
    known = {node.get("uname") for node in nodes}
    for node in spec.nodes:
        if node.name not in known:
            etree.SubElement(nodes, "node", id=str(node.id), uname=node.name)
    path = folder / "cib.xml"
    path.write_bytes(etree.tostring(root))
    for argv in plant:
        done = subprocess.run(
            argv,
            env=os.environ | {"CIB_file": str(path)},
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{argv}: {done.stdout}{done.stderr}"
    return path.read_text()


def configuration(text: str) -> str:
    """Return the configuration of a CIB in one spelling."""
    parser = etree.XMLParser(remove_blank_text=True)
    root = etree.fromstring(text.encode(), parser).find("configuration")
    return etree.tostring(root, encoding="unicode", pretty_print=True)


def answers(spec: ClusterSpec, text: str, observed: dict[str, Any]) -> dict[str, Any]:
    """Return what the nodes of ``spec`` say when all is well, but for what ``observed`` says."""
    header, two = sbd.header(spec), timeouts.are_two(spec)
    votes = len(spec.nodes) + (1 if spec.corosync.quorum.device.model else 0)
    well = {
        "cmap": {
            "totem.token": str(spec.corosync.token),
            "runtime.votequorum.ev_barrier": str(votes),
            "runtime.votequorum.two_node": str(int(two)),
        },
        "conf": {"provider": "corosync_votequorum"} | ({"two_node": "1"} if two else {}),
        "cib": text,
        "fencing": [],
        "disks": {disk: vars(header) | {"error": ""} for disk in spec.fencing.disks},
        "settings": sbd.settings(spec),
        "errors": {},
    }
    return {node.name: _over(well, observed, node.name) for node in spec.nodes}


def _over(well: dict[str, Any], observed: dict[str, Any], node: str) -> dict[str, Any] | None:
    answer = copy.deepcopy(well)
    if node in observed and observed[node] is None:
        return None
    for key, value in {**observed.get("all", {}), **observed.get(node, {})}.items():
        if isinstance(answer[key], dict) and value:
            answer[key] |= value
        else:
            answer[key] = value or type(answer[key])()
    return answer
