"""The creation of a VM with a TPM, held against what the installed swtpm says of itself."""

from __future__ import annotations

from kvmha.core.runner import Runner
from kvmha.stack.vms.actions.definition import offers
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host
from tests.contract.stack.vms.domain.test_hardware import private_libvirt, site_with_a_mount

__all__ = ["private_libvirt", "site_with_a_mount"]


def test_it_migrates_if_swtpm_has_the_capability_that_libvirt_asks_for(site):
    is_able = "cmdarg-migration" in Runner().run(["swtpm", "socket", "--print-capabilities"]).stdout
    spec = site.spec(os="windows")
    for node in spec.nodes:
        offers.record(Runner(), spec, node.name)
    advice = "".join(site.deploy(spec).advice)
    assert ("web1 restarts when it moves: on ha-host1" in advice) is not is_able
    assert on_this_host(spec).migrates(spec.vms[0]) is is_able
    assert not site.deploy(spec)
