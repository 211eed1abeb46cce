"""The passwords of a fence device and of the SAN are rotated beside VMs that count on."""

from __future__ import annotations

import pytest

from lab import bmc, san
from lab.model import MASTER_ADDRESS
from tests.long.day_two import LUN, attach_san, edited, run, set_secrets

pytestmark = pytest.mark.lab

NEW = {"ipmi": "rotated-board", "san": "rotated-storage"}
PORT = bmc.port("ha-host3")
IPMITOOL = f"ipmitool -I lanplus -C 3 -H {MASTER_ADDRESS} -p {PORT} -U {bmc.USER}"
BOARD_RUNS = "crm_resource --locate --resource fencing-board | grep 'running on'"
SESSIONS = "iscsiadm --mode session"  # a new login gets a new number
PATH = f"iscsiadm --mode node --targetname {san.TARGET} --portal {san.PORTALS[1]}"


@pytest.fixture(scope="module", autouse=True)
def board_and_san(story):
    attach_san(story)
    set_secrets(story, {"ipmi": bmc.PASSWORD})
    params = {"ip": MASTER_ADDRESS, "ipport": PORT, "username": bmc.USER}
    board = {"name": "board", "agent": "fence_ipmilan", "nodes": ["ha-host3"]}
    board |= {"params": params | {"lanplus": True, "cipher": 3}}
    with edited(story) as pillar:
        pillar["fencing"]["devices"] = [board | {"secrets": {"password": "ipmi"}}]
    run(story, "deploy")


def test_new_passwords_work_and_nothing_is_interrupted(story):
    first, sessions = story.nodes[0], story.everywhere(SESSIONS)
    first.run(f"{IPMITOOL} -P {bmc.PASSWORD} user set password 2 {NEW['ipmi']} 20")
    san.set_password(story.lab.spec, NEW["san"])
    story.until(lambda: not story.succeeds(first.name, BOARD_RUNS))  # its monitor has noticed
    report = story.lab.master.run(f"salt -t 300 {first.name} fencing.status", check=False)
    assert "its resource has failed" in report.stdout
    set_secrets(story, NEW)
    printed = run(story, "plan") + run(story, "deploy") + run(story, "status silent=20")
    assert not any(password in printed for password in NEW.values())
    assert story.everywhere(SESSIONS) == sessions
    first.run(BOARD_RUNS)
    first.run(f"{PATH} --logout && {PATH} --login && dd if={LUN} of=/dev/null count=1 iflag=direct")
    assert "Nothing to change" in run(story, "plan")
