"""What a running corosync takes over at a reload: our costs against its own words."""

from __future__ import annotations

import re
import subprocess

import pytest

from kvmha.core.plan import Action, Disruption
from kvmha.model.corosync import CorosyncPart
from kvmha.stack.corosync import cost as corosync_cost
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.corosync.keys import options
from kvmha.stack.pillar import load_part
from kvmha.stack.services import desired_restarts

BASE = {
    "transport": "knet",
    "token": "1s",
    "totem": {"version": 2, "cluster_name": "alpha"},
    "nodelist": [{"name": "ha-host1", "nodeid": 1, "ring0_addr": "127.0.0.1"}],
    "quorum": {"provider": "corosync_votequorum"},
    "logging": {"to_syslog": False, "to_stderr": True},
}
# $0 is the first file, $1 the one to reload; the log and what is asked afterwards are printed.
SCRIPT = """\
set -e
for place in /run /dev/shm /var/lib/corosync /etc/corosync /var/log; do
    mkdir -p "$place"
    mount -t tmpfs tmpfs "$place"
done
hostname ha-host1
ip link set lo up
conf=/etc/corosync/corosync.conf
printf %s "$0" > $conf
corosync -f > /var/log/corosync.log 2>&1 &
until corosync-cmapctl -g totem.version; do sleep 0.1; done > /dev/null 2>&1
printf %s "$1" > $conf
corosync-cfgtool -R || true
sleep 0.5
cat /var/log/corosync.log
corosync-quorumtool -s || true
corosync-cmapctl
ip -brief address
"""


def built(pillar: dict) -> corosync_conf.Section:
    return corosync_desired.build(load_part({"corosync": pillar}))


def reloaded(pillar: dict) -> str:
    """Start corosync with BASE in namespaces of its own, reload with ``pillar`` laid over it."""
    texts = [corosync_conf.render(built(part)) for part in (BASE, pillar)]
    spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--mount-proc"]
    argv = ["unshare", *spaces, "--kill-child", "sh", "-c", SCRIPT, *texts]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def laid_over(place, value) -> dict:
    """Return BASE with ``value`` at ``place`` of the pillar."""
    pillar = {key: dict(item) if isinstance(item, dict) else item for key, item in BASE.items()}
    *above, last = place
    inner = pillar
    for name in above:
        inner = inner.setdefault(name, {})
    inner[last] = value
    return pillar


def totem_words(cost: Disruption):
    return [
        option
        for option in options(CorosyncPart)
        if not option.free
        and not option.meta.many
        and option.path.startswith(("totem.", "quorum.", "logging.", "system."))
        and corosync_cost.disruption(option.path, Action.UPDATE, "knet") is cost
    ]


def test_corosync_refuses_nothing_that_we_call_a_reload():
    pillar = BASE
    taken = totem_words(Disruption.RELOAD)
    for option in taken:
        *above, last = option.place
        inner = pillar = {**pillar}
        for name in above:
            inner[name] = {**inner.get(name, {})}
            inner = inner[name]
        inner[last] = option.meta.example
    out = reloaded(pillar)
    assert "Config reload requested" in out
    assert not re.findall(r"Modified entry '(\S+)' .* cannot be changed", out)
    keys = re.findall(r"^(\S+) \(\S+\) = ", out, re.MULTILINE)
    assert {option.path for option in taken} <= set(keys)


def test_what_corosync_refuses_to_reload_we_call_a_stop():
    pillar = laid_over(("totem", "netmtu"), 1400)
    pillar["totem"] |= {"ip_version": "ipv4", "keyfile": "/etc/corosync/other"}
    pillar["system"] = {"sched_rr": False, "state_dir": "/var/lib/corosync"}
    refused = re.findall(r"Modified entry '(\S+)' .* cannot be changed", reloaded(pillar))
    assert "totem.netmtu" in refused and "totem.ip_version" in refused
    for path in refused:
        assert corosync_cost.disruption(path, Action.UPDATE, "knet") is Disruption.CLUSTER_STOP


def test_its_map_tells_what_it_reads_at_its_start_only():
    pillar = laid_over(("totem", "netmtu"), 1400) | {"token": "2s"}
    running, desired = (
        corosync_conf.render(conf).replace("127.0.0.1", "192.168.56.101")  # no placeholder
        for conf in (corosync_cmap.parse(reloaded(pillar)), built(pillar))
    )
    changes = desired_restarts.of_corosync(*map(corosync_conf.parse, (running, desired)))
    assert [conf.address for conf in changes] == ["running:corosync.conf:totem.netmtu"]


@pytest.mark.parametrize(
    ("place", "value", "expected"),
    [
        (("nozzle",), {"name": "noz0", "ipaddr": "10.9.9.0", "ipprefix": 24}, "10.9.9.1/24"),
        (("uidgid",), [{"uid": "nobody"}], "uidgid.config.uid.65534"),
        (("quorum", "expected_votes"), 3, r"Expected votes: +3"),
        (("quorum", "two_node"), True, r"Flags: .*2Node"),
        (("quorum", "device"), {"model": "net", "votes": 1, "net": {"host": "h"}}, r"votes: +2"),
    ],
    ids=lambda value: value[-1] if isinstance(value, tuple) else None,
)
def test_it_takes_effect_at_once(place, value, expected):
    pillar = laid_over(place, value)
    if place[-1] == "two_node":
        pillar["quorum"]["expected_votes"] = 2
    assert re.search(expected, reloaded(pillar))
    before, after = (corosync_conf.flatten(built(part)) for part in (BASE, pillar))
    for address in set(after) - set(before):
        assert corosync_cost.disruption(address, Action.CREATE, "knet") is Disruption.RELOAD
