"""The Linux guest moves between two libvirts while it changes its memory faster than that is sent.

Needs no lab. The matrix is asked through Salt's modules, and the resource agent migrates with the
parameters of the pillar. Only ssh is replaced, by a script that leads to the other libvirtd.
"""

from __future__ import annotations

import re
import shlex
import subprocess
from contextlib import ExitStack

import pytest

from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter import signed_client
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.vm.migration import on_master as migration
from kvmha.stack.pillar import load
from kvmha.stack.resources import vms
from kvmha.stack.vms.domain import desired
from lab import linux_guest
from tests.fleet.minions import Minions
from tests.salt.conftest import MASTER, options
from tests.support.real import two_libvirts

pytestmark = pytest.mark.timeout(1800)

SSH = """#!/bin/sh
host=$(echo "$*" | grep -o 'ha-host[12]')
exec unshare --mount sh -c \\
    "mount --bind {folder}/$host /run/libvirt && exec virt-ssh-helper qemu:///system"
"""
DIRTY = """#!/bin/busybox sh
/bin/busybox mount -t devtmpfs dev /dev
dirty() {
    yes | head -c 16000000 >/a
    echo dirtying
    while :; do dd if=/a of=/b bs=1M conv=notrunc 2>&-; done
}
dirty &
exec /init
"""
DEVICES = [
    "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>",
    "<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>",
    "<graphics type='vnc' autoport='yes' listen='127.0.0.1'/>",
]


def busy_initrd(folder):
    """Return the guest's initrd with a second archive behind it."""
    (folder / "dirty").write_text(DIRTY)
    (folder / "dirty").chmod(0o755)
    more = subprocess.check_output(["cpio", "-o", "-H", "newc"], input=b"dirty\n", cwd=folder)
    (folder / "initrd").write_bytes((linux_guest.build() / "initrd").read_bytes() + more)
    return str(folder / "initrd")


def pillar_of(cluster):
    """The two hosts share one XFS, which libvirt takes for local: hence ``--unsafe``."""
    default = load(cluster.pillar).libvirt.migration.options
    boot = {
        "kernel": str(linux_guest.build() / "kernel"),
        "initrd": busy_initrd(cluster.folder),
        "cmdline": f"{linux_guest.COMMAND_LINE} rdinit=/dirty",
    }
    vm = {
        "name": "busy",
        "type": "qemu",
        "machine": "q35",
        "memory": "192MiB",
        "migrate": True,
        "heartbeat": "serial",
        "disks": [{"file": "linux.img", "size": "32MiB"}],
        "domain": {"os": boot, "cpu": {"model": "Nehalem"}, "devices": {"raw": DEVICES}},
        "params": {"migrateuri": "tcp://127.0.0.1"},
    }
    return cluster.pillar | {
        "storage": {
            "filesystems": [cluster.pillar["storage"]["filesystems"][0] | {"type": "gfs2"}]
        },
        "libvirt": {"migration": {"bandwidth": 16, "options": f"{default} --unsafe"}},
        "vms": [vm],
    }


@pytest.fixture(name="cluster")
def hosts(tmp_path):
    (tmp_path / "ssh").write_text(SSH.format(folder=tmp_path))
    (tmp_path / "ssh").chmod(0o755)
    with two_libvirts.started(tmp_path) as cluster:
        cluster.run("ip address add 192.168.56.1/24 dev lo")
        cluster.run(f"mount --bind {tmp_path}/ssh /usr/bin/ssh")  # in the hosts' namespace
        yield cluster


def matrix(cluster, pillar, monkeypatch):
    with ExitStack() as stack:
        minions = {}
        for host, command in cluster.commands.items():
            opts = options(cluster.folder / host, host, {"kvmha": pillar}, test=False)
            minions[host] = two_libvirts.Minion(command, opts)
            stack.callback(minions[host].end)
        patch = stack.enter_context(monkeypatch.context())
        patch.setattr(signed_client, "start", Minions({}, minions).start)
        opts = options(cluster.folder, MASTER, {"kvmha": pillar}, test=False)
        return migration.matrix(Master(opts, {"kvmha": pillar}))


def agent(cluster, spec, action, host):
    resource = vms.primitive(spec, spec.vms[0])
    seconds = next(int(op.timeout.removesuffix("s")) for op in resource.ops if op.name == action)
    values = {**resource.params[0].values, "CRM_meta_migrate_target": "ha-host2"}
    words = [f"OCF_RESKEY_{name}={value}" for name, value in values.items()]
    script = "/usr/lib/ocf/resource.d/kvmha/VirtualDomain"
    cluster.run(shlex.join(["env", *words, "timeout", str(seconds), script, action]), host)


def test_a_busy_guest_arrives_in_time_with_its_journal_whole(cluster, monkeypatch):
    pillar = pillar_of(cluster)
    spec, home = load(pillar), cluster.store / "busy"
    cluster.run(f"mkdir {home}; cp {linux_guest.image()} {home}")
    (cluster.folder / "busy.xml").write_text(
        desired.desired_xml(spec, spec.vms[0], desired.Observed())
    )
    cluster.run(f"cp {cluster.folder}/busy.xml {home}")

    def serial():
        return cluster.run(f"cat {home}/serial.log")

    def records():
        return [int(number) for number in re.findall(r"^(\d{10}) ", serial(), re.MULTILINE)]

    def writes(more):
        wanted = len(records()) + more
        eventually(lambda: "" if len(records()) >= wanted else serial() or "silent", timeout=300)

    agent(cluster, spec, "start", "ha-host1")
    eventually(lambda: "" if "dirtying" in serial() else serial() or "silent", timeout=300)
    writes(3)
    verdict = matrix(cluster, pillar, monkeypatch)
    assert (verdict["table"][1].split(), verdict["problems"]) == (["busy", "runs", "ok"], [])

    agent(cluster, spec, "migrate_to", "ha-host1")
    job = cluster.run("virsh domjobinfo busy --completed", "ha-host2")
    assert int(re.search(r"Iteration: +(\d+)", job)[1]) > 3, job
    assert "busy" not in cluster.run("virsh list --all --name")
    writes(3)
    cluster.run("virsh destroy busy", "ha-host2")
    written = records()
    assert written == list(range(1, len(written) + 1))
    assert serial().count("boot kvmha") == 1

    agent(cluster, spec, "start", "ha-host2")
    writes(1)
    found = re.findall(r"boot kvmha (\d+) \w+\njournal (\w+)", serial())[-1]
    assert (int(found[0]) >= written[-1], found[1]) == (True, "intact")
    assert "conflict" not in serial()
