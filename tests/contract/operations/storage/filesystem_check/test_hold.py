"""The ban of a filesystem check, on three real Pacemakers. A Dummy stands for the mount."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import pytest

from kvmha.operations.storage.filesystem_check import hold
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.resources import retries
from tests.support.real.cluster_of_three import until
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401

pytestmark = [pytest.mark.slow, pytest.mark.timeout(900)]

MOUNT = """<clone id="fs-vmstore-clone">
<primitive id="fs-vmstore" class="ocf" provider="pacemaker" type="Dummy">
<instance_attributes id="mount">
<nvpair id="mount-device" name="device" value="{0.device}"/>
<nvpair id="mount-fstype" name="fstype" value="{0.type}"/>
<nvpair id="mount-directory" name="directory" value="{0.mount}"/>
</instance_attributes></primitive></clone>"""
ORDER = '<rsc_order id="mount-{0}" first="fs-vmstore-clone" then="vm-{0}"/>'


def test_vms_follow_the_ban_and_earlier_failures_do_not_delay_their_return(site, spec):
    def mounts():
        return retries.hosts(pacemaker.status(site.runner), "fs-vmstore")

    site.run(f"cibadmin -C -o resources -X '{MOUNT.format(spec.storage.filesystems[0])}'")
    until(lambda: len(mounts()) == 3, "it is not mounted")
    site.three.settle()
    for vm in ("db1", "ap1"):
        site.run(f"cibadmin -C -o constraints -X '{ORDER.format(vm)}'")

    todo = hold.plan_hold(site.here, "vmstore")
    assert list(todo.interrupted) == ["db1"]
    hold.hold(site.here, "vmstore", todo)
    assert (mounts(), site.db1.hosts()) == ([], [])

    for resource in ("fs-vmstore", "vm-db1"):
        for host in spec.nodes:
            site.run(f"attrd_updater -N {host.name} -n fail-count-{resource}#start_0 -U INFINITY")
    until(lambda: len(history.fail_counts(site.cib(), "vm-db1")) == 3, "nothing has failed")
    hold.release(site.here, "vmstore", hold.plan_release(site.here, "vmstore"))
    assert (len(mounts()), len(site.db1.hosts()), site.ap1.hosts()) == (3, 1, [])
    assert not hold.is_held(site.here, "vmstore")
