"""The options that the agent takes from a route. For real ones, see test_migration_on_the_wire."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core import files
from kvmha.stack.agents import state
from kvmha.stack.vms.libvirt.migration_routes import TLS, Route, text
from tests.conftest import ROOT

SCRIPT = """source names.sh; source vm/route.sh; target=b
log() { :; }; cib_list() { echo "$LIMIT"; }; libvirt() { echo "${SPEED:-8796093022207}"; }
follow_route && echo $OCF_RESKEY_migrate_options $OCF_RESKEY_migrateuri"""
PARALLEL = "--tls --tls-destination migration.kvmha --parallel"
ENCRYPTED = f"{PARALLEL} --parallel-connections 4"
URI = "tcp://[2001:db8::2]"


@pytest.mark.parametrize(
    ("given", "options"),
    [
        ({}, f"{ENCRYPTED} --bandwidth 425 {URI}"),
        ({"LIMIT": "5"}, f"{PARALLEL} --parallel-connections 2 --bandwidth 165 {URI}"),
        ({"LIMIT": "19"}, f"{PARALLEL} --parallel-connections 1 --bandwidth 37 {URI}"),
        ({"LIMIT": "999"}, f"{PARALLEL} --parallel-connections 1 --bandwidth 1 {URI}"),
        (
            {"OCF_RESKEY_migrate_options": "--parallel-connections=8"},
            f"--parallel-connections=8 {PARALLEL} --bandwidth 405 {URI}",
        ),
        ({"LIMIT": "-1"}, f"{ENCRYPTED} --bandwidth 425 {URI}"),
        ({"SPEED": "1"}, f"{ENCRYPTED} {URI}"),
        ({"OCF_RESKEY_migration_speed": "2000"}, f"{ENCRYPTED} {URI}"),
        ({"OCF_RESKEY_migrate_options": "--bandwidth=7"}, f"--bandwidth=7 {ENCRYPTED} {URI}"),
        ({"OCF_RESKEY_migration_network_suffix": "-fast"}, ENCRYPTED),
        ({"OCF_RESKEY_migrate_options": "--p2p --tunneled"}, "--p2p --tunneled --bandwidth 450"),
    ],
)
def test_the_limit_is_shared_and_own_settings_win(tmp_path, given, options):
    routes = [Route("bb", "192.0.2.3", 1, 0, 2, TLS), Route("b", "2001:db8::2", 1, 900, 2, TLS)]
    files.write(files.below(tmp_path, state.ROUTES), text(routes))
    environment = {"KVMHA_ROOT": str(tmp_path), **given}
    said = subprocess.check_output(["bash", "-c", SCRIPT], cwd=ROOT / "agents", env=environment)
    assert said.decode().strip() == options
