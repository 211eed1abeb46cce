"""Who may open a console, and its history. tests/contract has the connection itself."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.jobs import lock
from kvmha.jobs.role_file import path_in
from kvmha.jobs.role_verbs import VARIABLE
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.cli.console import with_master
from kvmha.operations.vm.console import opening
from kvmha.operations.vm.console.link import Unavailable
from kvmha.operations.vm.console.on_node_access import SERIAL, Access
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import Store
from tests.simulated.simulated_vms import NodeWithVms


@pytest.fixture
def site(site_with):
    return site_with()


@pytest.fixture
def connect(site, monkeypatch, tmp_path):
    """Return a function that opens a console as the operator of web1, and names the host."""
    opts = {"__role": "master", "id": "master", "cachedir": str(site.home / "cache")}
    opts |= {"pki_dir": str(site.home.parent / "pki"), "pillar_roots": {}, "quiet": True}
    opts |= {"conf_file": str(tmp_path / "master")}
    roles = Path(path_in(tmp_path))
    roles.parent.mkdir()
    roles.write_text("operator: {nobody: [web1]}")

    def load(*_, **__):
        return Master(opts, {"kvmha": site.document}, simulation=site.world())

    def admit(_node, **_):
        assert not lock.own_ticket()
        return Access("root", "192.168.56.101", ())

    def call(vm):
        with monkeypatch.context() as patch:
            patch.setattr(Master, "load", load)
            patch.setenv("SUDO_USER", "nobody")
            patch.setenv(VARIABLE, "nobody")
            return with_master(opts, {"name": vm}, SERIAL, opening.connect)

    monkeypatch.setattr(NodeWithVms, "vm_console__admit", admit, raising=False)
    monkeypatch.setattr(opening, "Link", lambda _vm, host, *_: host)
    return call


def history(site):
    entries = Query().select(Store.of_master(str(site.home / "cache"), "alpha").entries())
    return [(it.user, it.text, it.outcome) for it in entries if it.text.startswith("console")]


def test_an_operator_opens_only_the_own_vm_and_both_are_recorded(site, connect):
    assert "web1" in site.cluster.hosts[connect("web1")].domains
    with pytest.raises(KvmhaError, match="not an operator of db1"):
        connect("db1")
    assert history(site) == [
        ("sudo_nobody", "console name=web1 kind=serial", "done"),
        ("sudo_nobody", "console name=db1 kind=serial", "refused"),
    ]


def test_the_wait_for_a_stopped_vm_is_not_recorded(site, connect):
    site.type("stop_vm web1 confirm=web1")
    with pytest.raises(Unavailable, match="web1 is not running"):
        connect("web1")
    assert history(site) == []
