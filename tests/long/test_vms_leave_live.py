"""Absent VMs leave a real Pacemaker. Their agent only notes what it is asked to do."""

from __future__ import annotations

from kvmha.core.allowance import Allowance
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply, desired, removal
from tests.support.real.cluster_of_one import Inside, started

# A stop ends only when both have begun, and the user was told so.
AGENT = r"""cat > /usr/lib/ocf/resource.d/kvmha/VirtualDomain <<'END'
#!/bin/sh
runs=/run/$OCF_RESOURCE_INSTANCE
case $1 in
meta-data) /usr/lib/ocf/resource.d/pacemaker/Dummy meta-data | sed 's/"fake"/"shutdown_timeout"/';;
start) touch $runs;;
monitor) [ -e $runs ] || exit 7;;
stop)
    echo $OCF_RESOURCE_INSTANCE $OCF_RESKEY_shutdown_timeout $OCF_RESKEY_CRM_meta_timeout \
        >> /run/stops
    until [ $(wc -l < /run/stops) = 2 ] && [ -e /run/told ]; do sleep 0.1; done
    rm $runs;;
esac
END"""


def test_they_stop_side_by_side_in_their_own_time_and_are_then_forgotten(example):
    resources = [
        {
            "id": f"vm-{name}",
            "agent": "ocf:kvmha:VirtualDomain",
            "params": {"shutdown_timeout": 10},
            "ops": [
                {"name": "stop", "interval": "0", "timeout": "70s"},
                {"name": "monitor", "interval": "20s"},
            ],
        }
        for name in "abc"
    ]
    cib = load_part({"cib": {"properties": {"stonith-enabled": False}, "resources": resources}}).cib
    vms = [
        {"name": "a", "state": "absent", "stop_timeout": "20s"},
        {"name": "b", "state": "absent"},
    ]
    spec = load(example("three_node") | {"vms": vms, "validate": {}})
    with started(first=AGENT) as pid:
        node, running = Inside(pid), desired.of_words(cib, unmanaged="keep")
        apply.apply(node, running)
        pacemaker.settle(node, 60)
        allow = Allowance.from_pillar("resource_restart")
        todo = removal.plan_vm(node, spec, spec.former_vms[0], running, allow)

        untold = {f"{name} is stopping on ha-host1" for name in "ab"}

        def tell(line: str) -> None:
            untold.discard(line)
            if not untold:
                node.run(["touch", "/run/told"])

        done = removal.remove_vms(node, todo, tell)
        stops = node.run(["sort", "/run/stops"]).stdout.splitlines()
        status = pacemaker.status(node)
    assert (done.impact, done.placement["vm-a"]) == ((), (("ha-host1",), ()))
    assert all(note.startswith("the disks and the XML") for note in done.notes)
    assert stops == ["vm-a 20 80000", "vm-b 10 70000"]
    assert [(left["id"], left["role"]) for left in status["resources"]] == [("vm-c", "Started")]
    assert not status["failures"]
