"""A disk that looks like ours may be that of another cluster with the same names."""

from __future__ import annotations

import re

import pytest
import yaml

from kvmha.core.errors import Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.fencing import sbd
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.storage.local import local
from tests.support.real import disks


@pytest.fixture
def device(tmp_path):
    with disks.loop(disks.sparse(tmp_path / "disk")) as path:
        yield path


@pytest.fixture(autouse=True)
def cib(tmp_path, monkeypatch):
    """Return where this node would have Pacemaker's configuration: it is a new one."""
    path = tmp_path / "cib.xml"
    monkeypatch.setattr(host, "CIB", str(path))
    return path


def of_sbd(device, *slots):
    disks.run("sbd", "-d", device, "-1", "15", "-4", "30", "create")
    for node in slots:
        disks.run("sbd", "-d", device, "allocate", node)


def sbd_in_use(device):
    of_sbd(device, "ha-host1", "ha-host2")


def ext4(device):
    disks.run("mkfs.ext4", "-q", "-L", "vmstore", device)


@pytest.fixture(params=[of_sbd, sbd_in_use, ext4], ids=disks.name)
def make(request):
    """Return what another cluster does to its disk."""
    return request.param


@pytest.fixture
def run(make, example, changed, device):
    """Return a function that plans, and then applies, with an entry for a key of ``consent``."""

    def call(cluster="alpha", **consent):
        store = {"storage.filesystems[0].type": "ext4", "storage.filesystems[0].device": device}
        use = store if make is ext4 else {"fencing.sbd.devices": [device]}
        spec = load(changed(example("lab"), {"cluster.name": cluster, "consent": consent, **use}))
        if make is ext4:
            local.plan(Runner(), spec, "vmstore")
            return local.apply(Runner(), spec, "vmstore")
        sbd.plan_devices(Runner(), spec)
        return sbd.apply_devices(Runner(), spec)

    return call


def test_at_the_first_use_the_pillar_has_to_say_whose_it_is(device, make, run):
    make(device)
    before = disks.digest(device)
    with pytest.raises(Refused, match="is not marked as belonging to this cluster") as refused:
        run()
    assert disks.digest(device) == before
    (line,) = re.findall(
        r"belongs to this cluster: consent: (\{adopt: \[.*?\]\})", str(refused.value)
    )
    assert not run(**yaml.safe_load(line))
    assert disks.digest(device) == before
    done = run(overwrite=disks.consent(refused.value))
    assert done.disruption is Disruption.DATA_LOSS
    assert not run(), "it is ours now, and says so"
    with pytest.raises(Refused):
        run(cluster="beta")


def test_a_cluster_that_stood_before_is_asked_nothing(device, make, run, cib):
    """Its disks carry no note of ours; Pacemaker's configuration tells whose they are."""
    make(device)
    words = {"name": "cluster-name", "value": "alpha"} if make is not ext4 else {"value": device}
    pair = " ".join(f'{key}="{value}"' for key, value in words.items())
    cib.write_text(f'<cib><nvpair id="x" {pair}/></cib>')
    assert not run()
