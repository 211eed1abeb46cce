"""A new VM with a TPM migrates if its hosts are able; an older one stays as it is."""

from __future__ import annotations

import pytest

from kvmha.core import files
from kvmha.model.cluster import xml_path
from kvmha.stack.host import host
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired, vms
from kvmha.stack.vms.domain import tpm_migration
from kvmha.stack.vms.domain.desired import complete
from kvmha.stack.vms.domain.format import render
from kvmha.stack.vms.domain.hardware import Offer, Swtpm
from kvmha.stack.vms.domain.migration_blockers import shared_tpm
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host

ABLE = Swtpm(98, shared_tpm(libvirt=(10, 0), swtpm=(0, 9)))
OLD = Swtpm(98, shared_tpm(libvirt=(11, 3), swtpm=(0, 7, 1)))


@pytest.fixture
def windows(example, changed, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "CIB", tmp_path / "cib.xml")
    vm = {"name": "web1", "memory": "1GiB", "os": "windows"}
    pillar = changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)})
    return lambda **keys: load(pillar | {"vms": [vm | keys]})


def write(spec, second, stored=None):
    """Write the XML for two hosts, of which the first is able; return it, and the advice."""
    offers = {"h1": Offer([], {}, swtpm=ABLE), "h2": Offer([], {}, swtpm=second)}
    root = complete(spec, spec.vms[0], stored, offers)
    files.write(xml_path(spec, spec.vms[0]), render(root))
    return root, "".join(tpm_migration.advice(spec, spec.vms[0], root, offers))


def resource(spec):
    return vms.primitive(on_this_host(spec), spec.vms[0])


def test_on_able_hosts_it_migrates_also_after_an_edit(windows):
    root, advice = write(windows(), ABLE)
    assert not advice
    assert render(complete(windows(), windows().vms[0], root, None)) == render(root)
    write(windows(vcpus=2), None, root)
    assert resource(windows()) == resource(windows(migrate=True))


@pytest.mark.parametrize(
    ("second", "keys", "reason"),
    [
        (OLD, {}, "on h2, a TPM with its state on shared storage needs swtpm 0.8, not 0.7.1"),
        (None, {}, "the swtpm of h2 is unknown"),
        (Swtpm(59, ""), {}, "swtpm has different user ids (98 on h1, 59 on h2)"),
        (ABLE, {"domain": {"cpu": {"mode": "host-passthrough"}}}, "it has the CPU of its host"),
    ],
)
def test_otherwise_its_creation_says_why_it_restarts(windows, second, keys, reason):
    assert f"web1 restarts when it moves: {reason};" in write(windows(**keys), second)[1]
    assert resource(windows(**keys)) == resource(windows(migrate=False))


def test_an_existing_vm_keeps_its_xml_and_its_resource(windows):
    old, _ = write(windows(), None)
    assert render(write(windows(), ABLE, old)[0]) == render(old)
    assert resource(windows()) == resource(windows(migrate=False))


def test_without_its_xml_it_restarts_unless_its_resource_migrates(windows):
    assert resource(windows()) == resource(windows(migrate=False))
    wanted = desired.build(windows(migrate=True), "external/sbd")
    files.write(host.CIB, merge.merge(EMPTY, wanted).text)
    assert resource(windows()) == resource(windows(migrate=True))
