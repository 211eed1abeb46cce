"""What a node says of the VMs it may get: real files, the real virsh, real sockets."""

from __future__ import annotations

import socket
from contextlib import nullcontext

import pytest

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.stack.migration.offers import Question
from kvmha.stack.migration.on_node import offer
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired
from kvmha.stack.vms.domain.needs import Needs
from kvmha.stack.vms.libvirt import migration

MOVING = {"vms[0].migrate": True, "deadlines": {"answer": "20s"}}


@pytest.fixture(name="spec")
def moving_spec(example, changed, tmp_path):
    more = {"storage.filesystems[0].mount": str(tmp_path)}
    more["vms[0].interfaces"] = [{"bridge": "nobr0"}]
    return load(changed(example("lab"), MOVING | more))


def facts(spec, **more):
    return offer(NodeContext(Runner(), spec, "ha-host1"), Question(("web1",), **more))


def test_files_are_looked_at_where_they_are(spec, tmp_path):
    disk = tmp_path / "web1" / "disk0.raw"
    vm_facts = facts(spec).starts["web1"]
    assert (vm_facts.xml_fault, vm_facts.fit.found["disks"]) == ("absent", {str(disk): False})
    disk.parent.mkdir()
    disk.touch()
    (tmp_path / "web1" / "web1.xml").write_text(
        desired.desired_xml(spec, spec.vms[0], desired.Observed())
    )
    vm_facts = facts(spec).starts["web1"]
    assert (vm_facts.xml_fault, vm_facts.fit.found["disks"]) == ("", {str(disk): True})
    assert vm_facts.fit.found["bridges"] == {"nobr0": False}
    assert "web1" not in facts(spec).active


def test_xml_that_is_none_is_told_in_words(spec, tmp_path):
    (tmp_path / "web1").mkdir()
    (tmp_path / "web1" / "web1.xml").write_text("<domain")
    assert "is not valid XML" in facts(spec).starts["web1"].xml_fault


@pytest.mark.parametrize("transport", ["ssh", "tcp"])
def test_a_node_that_cannot_be_reached_is_told_with_its_uri(spec, example, changed, transport):
    changes = MOVING | {"libvirt.migration": {"transport": transport}}
    names = ["no-such-host1.invalid", "no-such-host2.invalid"]
    changes |= {f"nodes[{n}].name": name for n, name in enumerate(names, start=1)}
    peers = migration.peers(Runner(), load(changed(example("lab"), changes)), names)
    assert list(peers) == names
    for node, why in peers.items():
        assert why.startswith(f"qemu+{transport}://{node}/system: ")
        assert "esol" in why, why  # in ssh's words or in libvirt's: it does not resolve


@pytest.mark.parametrize(
    "keys",
    [
        {"libvirt.migration": {"options": "--auto-converge --compresed"}},
        {"vms[0].params": {"migrate_options": "--compresed"}},
        {"cib": {"resources": [{"id": "vm-web1", "params": {"migrate_options": "--compresed"}}]}},
    ],
)
def test_virsh_refuses_a_misspelt_option(example, changed, keys):
    spec = load(changed(example("lab"), MOVING | keys))
    with pytest.raises(Refused, match="'migrate' doesn't support option --compresed"):
        migration.refuse_unknown_options(Runner(), spec)


def test_a_misspelt_option_is_a_note_where_vms_only_migrate_by_default(example, changed):
    keys = {"vms[0].migrate": None, "libvirt.migration": {"options": "--compresed"}}
    (note,) = migration.refuse_unknown_options(Runner(), load(changed(example("lab"), keys)))
    assert "doesn't support option --compresed" in note


def test_an_option_without_its_value_would_take_the_name_of_the_vm(example, changed):
    spec = load(changed(example("lab"), MOVING | {"libvirt.migration": {"options": "--timeout"}}))
    with pytest.raises(Refused, match="the last one lacks its value"):
        migration.refuse_unknown_options(Runner(), spec)


def test_the_check_of_the_options_begins_no_migration(example, changed, monkeypatch, tmp_path):
    monkeypatch.setenv("LIBVIRT_DEFAULT_URI", "test:///default")  # in memory, with the VM "test"
    monkeypatch.setenv("LIBVIRT_DEBUG", "1")
    monkeypatch.setenv("LIBVIRT_LOG_OUTPUTS", f"1:file:{tmp_path}/calls")
    options = {"libvirt.migration": {"options": "test test:///default --dname"}}
    with pytest.raises(Refused, match="the last one lacks its value"):
        migration.refuse_unknown_options(Runner(), load(changed(example("lab"), MOVING | options)))
    calls = (tmp_path / "calls").read_text()
    assert ("virConnectOpen" in calls, "virDomainMigrate" in calls) == (True, False)


@pytest.mark.parametrize(
    ("options", "virsh", "is_refused"),
    [
        ("--auto-converge --p2p --tunneled --timeout 5", 'exec /usr/bin/virsh "$@"', False),
        ("--compresed", 'exec /usr/bin/virsh "$@"', True),
        ("--compresed", "echo error while loading shared libraries >&2; exit 127", False),
        ("--compresed", "", False),
    ],
    ids=["right", "wrong", "virsh is broken", "virsh is missing"],
)
def test_only_its_verdict_counts(example, changed, tmp_path, options, virsh, *, is_refused):
    class Elsewhere(Runner):
        def run(self, argv, **more):
            return super().run([str(tmp_path / argv[0]), *argv[1:]], **more)

    if virsh:
        (tmp_path / "virsh").write_text(f"#!/bin/sh\n{virsh}\n")
        (tmp_path / "virsh").chmod(0o755)
    spec = load(changed(example("lab"), MOVING | {"libvirt.migration": {"options": options}}))
    with pytest.raises(Refused) if is_refused else nullcontext():
        migration.refuse_unknown_options(Elsewhere(), spec)


def test_a_caller_cannot_probe_for_files_of_the_host(spec, tmp_path):
    paths = ["/etc/passwd", f"{tmp_path}/../x", f"{tmp_path}/tools.iso"]
    asked = Needs("qemu", things={"disks": paths, "interfaces": paths})
    view = facts(spec, needs={"web1": asked}).fits["web1"].found
    assert (view["disks"], view["interfaces"]) == ({paths[2]: False}, {})


def test_memory_that_is_free_is_known(spec):
    assert 0 < facts(spec).memory < 2**50


def test_a_port_that_nobody_filters_is_no_fault(example, changed):
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        changes = {"libvirt.migration": {"port_min": 1024, "port_max": port}}
        spec = load(changed(example("lab"), changes))
        assert migration._probe_port("127.0.0.1", spec) == ""
    assert migration._probe_port("127.0.0.1", spec) == ""  # refused: nobody moves a VM just now


def test_a_port_behind_which_there_is_no_host_is_a_fault(example):
    spec = load(example("lab"))
    assert migration._probe_port("255.255.255.255", spec).startswith(
        "255.255.255.255, port 49215: "
    )
