"""Salt 3008 leaves objects open and warns when they are collected, which can be at any time."""

from __future__ import annotations

import tempfile
from pathlib import Path

import pytest
import salt.version

from kvmha.core import files
from tests.salt.own_master import Site

pytestmark = pytest.mark.slow

# Without this, the garbage is collected before Salt closes its log only once in many runs.
SALT_RUN = """
import gc
import salt.output, salt.scripts

def display_output(*args, display=salt.output.display_output, **kwargs):
    gc.collect()
    display(*args, **kwargs)

salt.output.display_output = display_output
salt.scripts.salt_run()
"""


@pytest.fixture(scope="module")
def master():
    with tempfile.TemporaryDirectory(prefix="k", dir="/tmp") as folder:  # short, for sockets
        site = Site(Path(folder))
        site.describe({"bogus": 1})
        files.write(site.master.root / "root/salt_run.py", SALT_RUN)
        try:
            site.start_master()
            yield site.master
        finally:
            site.master.stop()


@pytest.mark.parametrize("command", ["kvmha.deploy", "state.orchestrate kvmha"])
def test_what_salt_leaves_open_is_in_the_log_and_not_on_the_screen(master, command):
    log = master.root / "var/log/salt/master"
    before = log.read_text().count("unclosed MasterMinion")
    said = master.run(f"python /root/salt_run.py {command}", status=1)
    assert "bogus: is not a known key" in said
    assert "unclosed" not in said
    if salt.version.__saltstack_version__.major >= 3008:
        assert log.read_text().count("unclosed MasterMinion") > before
