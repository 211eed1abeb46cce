"""shellcheck reads the resource agents and the guest monitor, as they are installed on nodes."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.agents import scripts
from kvmha.stack.host import desired_runtime
from kvmha.stack.pillar import load
from kvmha.stack.resources import agent_install as agents
from kvmha.stack.vms.domain import desired_monitor

# For each code, what must match "MESSAGE | LINE OF THE SCRIPT". A directive in the script itself
# would be a change to deploy on every cluster.
INTENDED = {
    1091: r'source "\$dir/state"',  # the agent writes this file itself
    2016: r"sh -c '|script='",  # the inner shell expands its arguments
    2154: r"^OCF_RESKEY_\w+ is referenced",  # Pacemaker sets these
    2174: r'-m (700 "\$found_dir"|711 "\$folder/tpm"|711 \$tpms)',  # the mode is not for parents
}
UNUSED, PRELUDE = (2034, 2317, 2329), scripts.script("prelude.sh")  # no agent needs all of it
CHECKS = {
    "guest_agent": True,
    "serial": {"max_age": "30s"},
    "tcp": {"host": "192.0.2.1", "port": 5432},
    "http": {"url": "http://192.0.2.1/health", "expect": "ready"},
}


def findings(script: Path) -> list[str]:
    done = Runner().run(
        ["shellcheck", "--norc", "--format=json", str(script)], ok=(0, 1), timeout=300
    )
    lines, found = script.read_text().splitlines(), []
    for item in json.loads(done.stdout):
        code, text = item["code"], f"{item['message']} | {lines[item['line'] - 1].strip()}"
        if code in UNUSED and f"\n{lines[item['line'] - 1]}\n" in PRELUDE:
            continue
        if code not in INTENDED or not re.search(INTENDED[code], text):
            found.append(f"{script.name}:{item['line']}: SC{code} {text}")
    return found


def test_the_resource_agents(tmp_path):
    agents.install(tmp_path)
    installed = sorted(tmp_path.iterdir())
    assert installed
    assert [line for script in installed for line in findings(script)] == []


def test_the_fence_agent(tmp_path):
    (tmp_path / "agent").write_text(scripts.script("fence_kvmha"))
    assert findings(tmp_path / "agent") == []


def test_no_agent_declares_a_constant_twice(tmp_path):
    """shellcheck misses that, and bash goes on with the first value."""
    agents.install(tmp_path)
    for script in tmp_path.iterdir():
        lines = re.findall(r"^readonly .*", script.read_text(), re.MULTILINE)
        names = re.findall(r" (\w+)=", " ".join(lines))
        assert names and {name for name in names if names.count(name) > 1} == set(), script.name


def test_the_launcher_and_the_command(tmp_path):
    for text in desired_runtime.scripts("/opt/my salt/bin/python", ["/opt/extras"]).values():
        (tmp_path / "script").write_text(text)
        assert findings(tmp_path / "script") == []


@pytest.mark.parametrize("checks", [*([name] for name in CHECKS), list(CHECKS)], ids="+".join)
def test_the_guest_monitor(example, changed, tmp_path, checks):
    """The script has only the functions that its checks need."""
    keys = {f"vms[0].monitor.{name}": CHECKS[name] for name in checks}
    spec = load(changed(example("lab"), keys))
    (tmp_path / "monitor").write_text(desired_monitor.script(spec, spec.vms[0]))
    assert findings(tmp_path / "monitor") == []


def test_the_guest_monitor_for_https(example, changed, tmp_path):
    spec = load(changed(example("lab"), {"vms[0].monitor.http.url": "https://192.0.2.1/"}))
    (tmp_path / "monitor").write_text(desired_monitor.script(spec, spec.vms[0]))
    assert findings(tmp_path / "monitor") == []


def test_the_boot_service(tmp_path):
    (tmp_path / "kvmha-boot").write_text(scripts.script("kvmha-boot"))
    assert findings(tmp_path / "kvmha-boot") == []
