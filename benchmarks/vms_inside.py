"""One measurement of ``benchmarks.vms``, in namespaces of its own: ``all VMS NEW RUNS``.

It writes the files and the CIB of VMS deployed VMs, and has a pillar with NEW more planned by a
``node`` and then by a ``master``, each a new process. Prints JSON: the CPU seconds of both and of
the node's programs, the larger peak of memory, and the size of the answer on Salt's event bus.
Each is the median of RUNS, as is the reference: the CPU time of Salt's YAML loader on the pillar.
"""

from __future__ import annotations

import json
import os
import resource
import statistics
import subprocess
import sys
import time
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import salt.config
import salt.crypt
import salt.loader
import salt.minion  # a minion has imported this before it gets a job
import salt.payload
import salt.utils.yaml

from kvmha.core import files

ROOT = Path(__file__).resolve().parent.parent
FOLDER, MOUNT = Path("/srv"), "/srv/vmstore"
NODES = ("ha-host1", "ha-host2", "ha-host3")
_SURVEY = "operations.steps.node_plan.survey"
_CIB, _ANSWER, _JOB = FOLDER / "cib.xml", FOLDER / "answer", "1"


def document(count: int, mount: str = MOUNT) -> dict[str, Any]:
    """Return the pillar of three nodes with ``count`` VMs, each with two disks and a network."""
    store = {"name": "vmstore", "device": "/dev/disk/by-id/scsi-store", "mount": mount}
    return {
        "cluster": {"name": "alpha"},
        "nodes": [
            {"name": name, "id": number, "links": [f"192.0.2.{number}"]}
            for number, name in enumerate(NODES, 1)
        ],
        "fencing": {"sbd": {"devices": ["/dev/disk/by-id/scsi-sbd"]}},
        "storage": {"filesystems": [store]},
        "as_found": ["packages", "firewall"],  # their plans would ask this host's repositories
        "deadlines": {"check": "10min"},
        "vms": [
            {
                "name": f"guest{number:04}",
                "memory": "1GiB",
                "disks": [{"file": f"{name}.raw", "size": "1GiB"} for name in ("system", "data")],
                "interfaces": [{"bridge": "br0"}],
            }
            for number in range(count)
        ],
    }


def deploy(data: dict[str, Any], cib_file: Path) -> None:
    """Write what a deployment of the pillar ``data`` leaves: disks, domain XML, and the CIB."""
    from benchmarks.large import with_hosts  # noqa: PLC0415 - node and master import their own
    from kvmha.model.cluster import xml_path  # noqa: PLC0415
    from kvmha.stack.disks.disk_sources import sources  # noqa: PLC0415
    from kvmha.stack.pacemaker.cib.document import EMPTY  # noqa: PLC0415
    from kvmha.stack.pacemaker.cib.merge import edit  # noqa: PLC0415
    from kvmha.stack.pillar import load  # noqa: PLC0415
    from kvmha.stack.resources.desired import build  # noqa: PLC0415
    from kvmha.stack.vms.domain.desired import Observed, desired_xml  # noqa: PLC0415

    cluster = load(data)
    for vm in cluster.vms:
        files.write(xml_path(cluster, vm), desired_xml(cluster, vm, Observed()), mode=0o600)
    for source in sources(cluster):
        files.write(source.path, "")
        files.resize(source.path, 1 << 30)
    files.write(cib_file, with_hosts(edit(EMPTY, build(cluster, "external/sbd"))[0], NODES))


def prepare(count: int) -> None:
    """Make the folders, keys and files of a cluster with ``count`` VMs."""
    for place in ("/run", "/var/cache", str(FOLDER), MOUNT):
        argv = ["mount", "--mkdir", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place]
        subprocess.run(argv, check=True)
    deploy(document(count), _CIB)
    private, public = salt.crypt.gen_keys(2048)
    files.write(FOLDER / "minion.pem", private, mode=0o600)
    for name in NODES:
        files.write(FOLDER / "minions" / name, public)


def node(count: int) -> dict[str, float]:
    """Answer the master's survey as the first node does."""
    from kvmha.stack.host import format_fstab  # noqa: PLC0415

    parse = format_fstab.mounts
    format_fstab.mounts = lambda text: parse(text.replace(f"{MOUNT} tmpfs", f"{MOUNT} ocfs2"))
    os.environ["CIB_file"] = str(_CIB)  # noqa: SIM112 - Pacemaker's name
    opts = _options(NODES[0], count)
    modules = salt.loader.minion_mods(opts, context={})
    execute = salt.loader.executors(opts, modules, context={})["kvmha_signed.execute"]
    job = {"jid": _JOB, "fun": "kvmha_job.look"}
    began = time.process_time()
    signed = salt.payload.dumps(execute(opts, job, modules[job["fun"]], [], {"name": _SURVEY}))
    seconds, programs = time.process_time() - began, resource.getrusage(resource.RUSAGE_CHILDREN)
    files.write(_ANSWER, signed)
    return {
        "node": seconds,
        "programs": programs.ru_utime + programs.ru_stime,
        "answer_kib": len(signed) / 1024,
    }


def master(count: int, new: int) -> dict[str, float]:
    """Make the cluster's plan of that answer, as if each node had given it."""
    from kvmha.jobs.salt_adapter.master import Master  # noqa: PLC0415
    from kvmha.jobs.salt_adapter.signed_client import SignedClient  # noqa: PLC0415
    from kvmha.jobs.salt_adapter.world import SaltWorld  # noqa: PLC0415
    from kvmha.operations.deployment import planner  # noqa: PLC0415

    opts = _options("master", count) | {"__role": "master"}
    files.write(opts["conf_file"], json.dumps({key: opts[key] for key in _SHARED}))

    class Recorded(SaltWorld):
        def start(self, minions, _function, kwargs, _tell):
            assert kwargs["name"] == _SURVEY, kwargs
            replies = {minion: self.reply() for minion in minions}
            return nullcontext(SimpleNamespace(minions=minions, poll=lambda: replies))

        def reply(self):
            signed = salt.payload.loads(_ANSWER.read_bytes())
            event = {"tag": f"salt/job/{_JOB}/ret/{NODES[0]}", "data": {"return": signed}}
            answer = client.answer(event)["data"]["return"]
            return {"ret": answer, "retcode": 0}

        def sync(self, minions, seconds):
            pass

    with SignedClient(opts["conf_file"], list(NODES)) as client:
        began = time.process_time()
        plan = planner.plan(Master(opts, opts["pillar"], simulation=Recorded(opts["conf_file"])))
        seconds = time.process_time() - began
    named = {change["address"] for change in plan["plan"] if "guest" in change["address"]}
    expected = {f"{kind}guest{count - 1:04}" for kind in ("domain:", "cib:primitive/vm-")}
    assert expected <= named if new else not named, (named, plan["problems"], plan["later"])
    assert not [line for line in plan["later"] if "guest" in line], plan["later"]
    return {"master": seconds}


_SHARED = ("root_dir", "pki_dir", "cachedir", "sock_dir", "extension_modules", "module_dirs")


def _options(name: str, count: int) -> dict[str, Any]:
    return {
        **salt.config.minion_config(None),
        "id": name,
        "conf_file": str(FOLDER / "master"),
        "root_dir": "/",
        **dict.fromkeys(("pki_dir", "cachedir", "sock_dir", "extension_modules"), str(FOLDER)),
        "module_dirs": [str(ROOT)],
        "file_client": "local",
        "grains": {"id": name, "os_family": "Debian", "os": "Debian", "osmajorrelease": 12},
        "pillar": {"kvmha": document(count)},
        "test": True,
        "quiet": True,
    }


def _in_new_process(role: str, count: int, new: int) -> dict[str, float]:
    argv = [sys.executable, "-m", "benchmarks.vms_inside", role, str(count), str(new)]
    return json.loads(subprocess.run(argv, stdout=subprocess.PIPE, check=True).stdout)


def _run(count: int, new: int) -> dict[str, float]:
    first, second = (_in_new_process(role, count, new) for role in ("node", "master"))
    text = salt.utils.yaml.safe_dump(document(count + new))
    began = time.process_time()
    salt.utils.yaml.safe_load(text)
    return {
        **first,
        **second,
        "yaml": time.process_time() - began,
        "both": first["node"] + second["master"],
        "peak_mib": max(first["peak_mib"], second["peak_mib"]),
    }


def _peak_mib() -> float:
    """Return this process's own peak: ``ru_maxrss`` begins with that of its parent."""
    return int(Path("/proc/self/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def main() -> None:
    """Play one role, and print what it cost."""
    role, count, new = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    if role == "all":
        prepare(count)
        runs = [_run(count, new) for _ in range(int(sys.argv[4]))]
        figures = {key: statistics.median(run[key] for run in runs) for key in runs[0]}
    else:
        figures = node(count + new) if role == "node" else master(count + new, new)
        figures["peak_mib"] = _peak_mib()
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
