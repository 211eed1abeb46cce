"""A pillar for SLES 15 meets the kernel of SLES 16."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt.security_drivers import problems

PLACES = ["libvirt.qemu_conf.security_driver", "domain.seclabels of web1"]


@pytest.mark.parametrize(
    ("modules", "minion", "places"),
    [
        ("lockdown,capability,selinux,bpf", "ha-host1", PLACES),
        ("lockdown,capability,selinux,bpf", "ha-host2", PLACES[:1]),
        ("lockdown,capability,apparmor", "ha-host1", []),
        (None, "ha-host1", []),
    ],
)
def test_apparmor_is_refused_where_it_is_needed_and_inactive(
    modules, minion, places, *, example, changed, tmp_path
):
    changes = {
        "libvirt": {"qemu_conf": {"security_driver": "apparmor"}},
        "vms[0].domain": {"seclabels": [{"model": "apparmor", "type": "dynamic"}]},
        "vms[0].avoid": ["ha-host2"],
    }
    if modules:
        (tmp_path / "lsm").write_text(modules)
    found = problems(load(changed(example("lab"), changes)), minion, tmp_path / "lsm")
    assert [text.partition(" names apparmor")[0] for text in found] == places
