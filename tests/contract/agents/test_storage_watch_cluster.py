"""StorageWatch with the real programs of three Pacemakers and corosyncs.

The test runs the monitors. Stand-ins: the clock, and a missing file for a disk that fails.
"""

from __future__ import annotations

import itertools

import pytest

from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources.agents.storage_watch import SCRIPT
from tests.support.real.cluster_of_three import HOSTS, VERSIONS, started, until
from tests.support.real.watching_hosts import STANDIN_CLOCK

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]


@pytest.mark.parametrize("version", VERSIONS, ids="pacemaker{}".format)
def test_a_host_is_fenced_once_and_only_if_that_helps(version, example, changed, tmp_path):
    spec = load(changed(example("lab"), {"vms[0].prefer": ["ha-host1"]}))
    (tmp_path / "agent").write_text(STANDIN_CLOCK + SCRIPT)
    clock = itertools.count(1000, 10)

    def act(action, rounds=1):
        for now, host in itertools.product(itertools.islice(clock, rounds), three.powered()):
            if "requesting fencing" in log(host):
                continue
            script = (
                f"cd {tmp_path / host}; KVMHA_RUN=$PWD UPTIME={now} OCF_RESKEY_timeout=30 "
                "OCF_RESKEY_disks='fs-vmstore=store fs-other=other' OCF_RESKEY_holds=fs-other=/ "
                f"OCF_RESKEY_CRM_meta_on_node={host} bash ../agent {action}"
            )
            three.on(host).run(["sh", "-c", script], ok=None)  # fencing may end it

    def log(host):
        return (tmp_path / host / "log").read_text()

    def connect(disk, *hosts):
        for host in HOSTS:
            (tmp_path / host / disk).unlink(missing_ok=True)
        for host in hosts:
            (tmp_path / host / disk).write_bytes(bytes(4096))

    for name in HOSTS:
        (tmp_path / name).mkdir()
        (tmp_path / name / "log").touch()
    with started(tmp_path, spec, version) as three:
        three.reset("web1")
        act("start")
        connect("other", "ha-host2", "ha-host3")
        act("monitor", 8)
        assert "no other host in service reaches all storage of vm-web1" in log("ha-host1")

        connect("store", *HOSTS)
        act("monitor", 4)
        until(lambda: three.vm("web1").hosts() in (["ha-host2"], ["ha-host3"]), log("ha-host1"))
        three.settle()
        assert three.powered() == ["ha-host2", "ha-host3"]

        connect("other", "ha-host3")
        act("monitor", 25)
        assert "would have no quorum without this one" in log("ha-host2")

        three.boot("ha-host1")
        three.settle()
        assert three.powered() == list(HOSTS)
        assert 'name="terminate"' not in pacemaker.require_cib(three.on())
