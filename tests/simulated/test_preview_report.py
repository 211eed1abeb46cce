"""``kvmha.deploy test=True`` gives programs the plan with the keys of a deployment's report."""

from __future__ import annotations

from unittest.mock import patch

from kvmha.jobs.salt_adapter.master import Master
from tests.simulated.real_modules import salt_module


def test_the_preview_of_a_deployment_has_the_keys_of_a_report(site_with):
    site, runner = site_with(), salt_module("_runners/kvmha")
    opts = {"id": "master", "__role": "master", "__cli": "salt-run", "test": False, "quiet": True}
    opts |= {"conf_file": str(site.home / "master"), "cachedir": str(site.home / "cache")}
    opts |= {"pki_dir": str(site.home.parent / "pki"), "pillar_roots": {}}
    vars(runner).update(__opts__=opts, __context__={})

    def preview():
        master = Master(opts, {"kvmha": site.document}, simulation=site.world())
        with patch.object(Master, "load", lambda *_, **__: master):
            return runner.deploy(test=True)

    answer = preview()
    assert (answer["retcode"], answer["test"], answer["failures"]) == (0, True, [])
    assert "web1 runs on ha-host" in answer["vms"]
    site.cluster.hosts["ha-host3"].is_on = False
    answer = preview()
    assert answer["retcode"] == 1 and answer["failures"] == answer["problems"] != []
