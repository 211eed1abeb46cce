"""The command ``kvmha`` with a real master and minion. Its job changes only the master's files."""
# ruff: noqa: F811 - the fixture is imported

from __future__ import annotations

import json
import os
import re

import pytest

from tests.salt.live import BIN, ROOT
from tests.salt.test_own_master import KEY, site  # noqa: F401
from tests.support.terminal import Terminal

pytestmark = pytest.mark.timeout(900)
KVMHA = str(ROOT / "_bin/kvmha")


def test_it_asks_on_a_terminal_and_nowhere_else(site):
    site.start()
    config = site.master.root / "etc/salt"
    key, env = config / "kvmha/alpha/authkey", {"PATH": f"{BIN}:{os.environ['PATH']}"}
    refusal = site.master.run(f"echo y | {KVMHA} take-over", status=1)
    assert "[y/N]" not in refusal
    for reply, status in (("n", 1), ("y", 0)):
        assert not key.exists()
        with Terminal(KVMHA, "take-over", "-c", str(config), env=env) as terminal:
            terminal.type("y\n")  # too early to count
            terminal.until("master:authkey", "Proceed? [y/N]", timeout=300)
            terminal.type(f"{reply}\n")
            assert terminal.process.wait(300) == status, terminal.read()
    assert key.read_bytes() == KEY
    assert json.loads(key.with_name("names.json").read_text())["vms"] == ["web1"]

    key.unlink()
    hint = re.search(r"--confirm \w+", refusal)[0]
    assert json.loads(site.on_master(f"{KVMHA} take-over {hint} --json 2>/dev/null"))["changes"]
    assert key.read_bytes() == KEY


@pytest.mark.slow
def test_text_paths_and_the_verbs_of_hosts(site):
    site.start()
    run = site.master.run
    assert "no VM '010'" in run(f"{KVMHA} stop-vm 010 test=True", status=1)
    run(f"{KVMHA} schema --path /srv/pillar/schema && test -s /srv/pillar/schema")
    assert "would power off ha-host1" in run(f"{KVMHA} poweroff --within 5min --test")
    assert "no node 'ha-host9'" in run(f"{KVMHA} continue-without ha-host9", status=1)
    bare = site.master.settings | {"module_dirs": [], "pillar_dirs": [], "ext_pillar": []}
    (site.master.root / "etc/salt/master").write_text(json.dumps(bare))
    assert "saltutil.sync_all" in run(f"{KVMHA} vms", status=1)
