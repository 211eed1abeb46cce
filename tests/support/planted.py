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

from kvmha.core.errors import texts
from kvmha.core.values import MILLISECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.cib_settings import of_cib
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.gates import gate
from kvmha.observing.readers.settings import of_corosync
from kvmha.operations.drills.preflight import hazards
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.resources import desired
from tests.support.observed import observed as observed_node

CASES = sorted((Path(__file__).parents[1] / "cases" / "readiness").iterdir())


def planted(spec: ClusterSpec, plant: list[list[str]], folder: Path) -> str:
    """Return the CIB of ``spec`` after the programs of ``plant`` have worked on it."""
    text, _, _ = cib_merge.edit(cib.EMPTY, desired.build(spec, "external/sbd"))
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


def refusals(spec: ClusterSpec, text: str, observed: dict[str, Any]) -> list[str]:
    """Return why a drill is refused, if all is well but the CIB ``text`` and ``observed``."""
    header, two = sbd.header(spec), timeouts.are_two(spec)
    votes = len(spec.nodes) + (1 if spec.corosync.quorum.device.model else 0)
    well = {
        "cmap": {
            "totem.token": str(spec.corosync.token // MILLISECOND),
            "runtime.votequorum.ev_barrier": str(votes),
            "runtime.votequorum.two_node": str(int(two)),
        },
        "conf": {"provider": "corosync_votequorum"} | ({"two_node": "1"} if two else {}),
        "crm": {},
        "fencing": [],
        "disks": {disk: vars(header) | {"error": ""} for disk in spec.fencing.disks},
        "settings": sbd.settings(spec),
    }
    nodes = (_node(spec, it.name, text, _over(well, observed, it.name)) for it in spec.nodes)
    snapshot = Snapshot(0, tuple(nodes))
    unhealthy = gate("validated").problems(spec, snapshot)  # these nodes have no VMs and no disks
    codes = ("FAULT", "FENCING", "NODE_SILENT", "COROSYNC_STOPPED", "PACEMAKER_STOPPED")
    return [*hazards(spec, snapshot), *texts(it for it in unhealthy if it.code.startswith(codes))]


def _node(spec: ClusterSpec, name: str, text: str, seen: dict[str, Any] | None) -> ObservedNode:
    if seen is None:
        return ObservedNode.unseen(name)
    names, settings, disks = [it.name for it in spec.nodes], of_cib(spec, text), seen["disks"]
    resources = dict.fromkeys(settings.fencing_devices, names[:1])
    crm = {"pacemaker": True, "dc": names[-1], "resources": resources} | seen["crm"]
    readable = {path: it for path, it in disks.items() if not it["error"]}
    return observed_node(
        name,
        corosync=bool(seen["cmap"]),
        members=names,
        quorate=True,
        corosync_settings=of_corosync(seen["cmap"], seen["conf"]),
        sbd_settings=seen["settings"],
        cib_settings=settings if crm["dc"] == name else None,
        sbd_timeouts={path: (it["watchdog"], it["msgwait"]) for path, it in readable.items()},
        errors={f"slots of {path}": it["error"] for path, it in disks.items() if it["error"]},
        faults={"fencing devices": seen["fencing"]},
        **crm,
    )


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
