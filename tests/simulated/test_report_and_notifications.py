"""The way from the master to a node for the cluster's page, and a node's use of its secrets."""

from __future__ import annotations

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.plan import Change, Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.status.page import report_cluster
from kvmha.stack.notifications import notifications
from tests.simulated.real_modules import salt_module


def test_the_page_has_the_figures_of_the_nodes_that_respond(site_with, tmp_path):
    site = site_with()
    site.fault("power_off", "ha-host3")
    opts = {"__role": "master", "id": "master", "quiet": True, "cachedir": str(tmp_path)}
    opts |= {"conf_file": str(site.home / "master"), "pki_dir": str(site.home.parent / "pki")}
    master = Master(opts, {"kvmha": site.document}, simulation=site.world())
    answer = report_cluster(master, str(tmp_path / "now.html"))
    assert "! ha-host3: no response over Salt" in answer["text"]
    assert (tmp_path / "now.html").read_text().count(" free of ") == 2


def test_only_a_nodes_own_pillar_decides_where_its_secrets_go(example, monkeypatch):
    applied = []
    monkeypatch.setattr(notifications, "plan", lambda *_: Plan((Change.between("file:x", 1, 2),)))
    monkeypatch.setattr(notifications, "apply", lambda _, settings: applied.append(settings))
    own = example("lab") | {"notifications": {"webhook": "secret:chat"}}
    module = salt_module("_modules/kvmha_notifications")
    pillar = {"kvmha": own, "kvmha_secrets": {"chat": "http://127.0.0.1/a", "ipmi": "other"}}
    vars(module).update(__pillar__=pillar, __opts__={"id": "ha-host1", "test": False})
    vars(module).update(__grains__={}, __salt__={})
    with pytest.raises(CommandExecutionError, match="cannot choose where secrets are sent"):
        module.apply(spec=own | {"notifications": {"webhook": "secret:ipmi"}})
    module.apply()
    assert [settings.secrets for settings in applied] == [{"secret:chat": "http://127.0.0.1/a"}]
