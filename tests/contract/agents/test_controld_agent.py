"""The decisions of ``ocf:kvmha:controld``. All programs that it calls are stand-ins.

The status has the layout and the times that dlm_tool 4.3.0 printed in a stateful merge.
"""

from __future__ import annotations

import os
import subprocess

import pytest

from kvmha.stack.resources.agents.controld import SCRIPT

NODES = {
    "well": "member=1 left_reason=unknown need_fencing=0 add_time=498 fail_monotime=0",
    "lost": "member=0 left_reason=nodedown need_fencing=1 add_time=498 fail_monotime=1144",
    "merged": "member=1 left_reason=nodedown need_fencing=1 add_time=1160 fail_monotime=1144",
    "expelled": "member=0 left_reason=nodedown need_fencing=1 add_time=1160 fail_monotime=1144",
}
NODES["rebooted"] = NODES["merged"]  # only the log tells them apart
LOG = {"rebooted": "1160 daemon node {} save max 3.1.1.0 run 0.0.0.0"}
LOG |= dict.fromkeys(("merged", "expelled"), "1160 daemon node {} stateful merge")
STAND_IN = """#!/bin/sh
case $1 in status) echo "$STATUS" ;; dump) echo "$DUMP" ;; *) echo "${0##*/} $*" >&5 ;; esac
[ "${0##*/}" != "$FAILING" ] && [ "$1" != "$FAILING" ]
"""
FENCE = "dlm_stonith -n 2 -t 1798901536"


def monitor(folder, nodes, failing="", **daemon):
    """Return the calls of a monitor on the first of ``nodes`` that is well."""
    values = {"quorate": 1, "monotime": 1170, "stateful_merge_wait": 1} | daemon
    lines = [f"our_nodeid {nodes.index('well') + 1}"]
    lines += [f"    {key}={value}" for key, value in values.items()]
    log = []
    for number, state in enumerate(nodes, 1):
        log += [f"498 daemon node {number} save max 3.1.1.0 run 3.1.1.0"]
        log += [LOG[state].format(number)] if state in LOG else []
        pairs = (*NODES[state].split(), "fail_walltime=1798901536")
        lines += [f"nodeid {number}", *(f"    {pair}" for pair in pairs)]
    (folder / "resource.d/pacemaker").mkdir(parents=True)
    names = ("dlm_tool", "dlm_stonith", "corosync-cfgtool", "resource.d/pacemaker/controld")
    for name, text in (dict.fromkeys((*names, "logger"), STAND_IN) | {"agent": SCRIPT}).items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)
    environment = {"PATH": f"{folder}:{os.environ['PATH']}", "OCF_ROOT": str(folder)}
    environment |= {"STATUS": "\n".join(lines), "DUMP": "\n".join(log), "FAILING": failing}
    environment |= {"OCF_RESKEY_CRM_meta_interval": "10000"}
    argv = ["sh", "-c", '"$0" monitor 5>&1', folder / "agent"]  # detached processes keep 5 open
    calls = subprocess.check_output(argv, env=environment, text=True, timeout=120).splitlines()
    return sorted(call for call in calls if not call.startswith("logger"))


@pytest.mark.parametrize(
    ("nodes", "options", "calls"),
    [
        ("well well well", {"stateful_merge_wait": 0}, []),
        ("well lost lost", {"stateful_merge_wait": 0, "quorate": 0}, []),
        ("well merged", {"stateful_merge_wait": 0}, []),
        ("well merged merged", {"monotime": 1161}, []),
        ("well merged merged", {}, ["corosync-cfgtool -k 2", "corosync-cfgtool -k 3"]),
        ("well merged expelled", {}, ["corosync-cfgtool -k 2"]),
        ("merged well merged", {}, []),
        ("merged well merged", {"monotime": 1500}, ["controld monitor"]),
        ("well expelled lost", {"quorate": 0}, [FENCE, "dlm_tool fence_ack 2"]),
        ("well expelled lost", {"quorate": 0, "failing": "dlm_stonith"}, [FENCE]),
        ("expelled well expelled", {"quorate": 0}, []),
        ("well well expelled", {"stateful_merge_wait": 0}, []),
        ("rebooted well merged", {}, ["corosync-cfgtool -k 3"]),
        ("rebooted well merged", {"stateful_merge_wait": 0}, ["corosync-cfgtool -k 3"]),
        ("rebooted merged well", {}, []),
        ("well rebooted merged", {"stateful_merge_wait": 0}, []),
        ("well rebooted merged", {}, ["corosync-cfgtool -k 3"]),
        (
            "rebooted well expelled",
            {"quorate": 0},
            [FENCE.replace("2", "3"), "dlm_tool fence_ack 3"],
        ),
        ("well merged", {"failing": "dump"}, ["corosync-cfgtool -k 2"]),
        ("well well well", {"failing": "dlm_tool"}, ["controld monitor"]),
    ],
)
def test_only_the_survivor_acts_and_only_on_hosts_that_have_merged(tmp_path, nodes, options, calls):
    assert monitor(tmp_path, nodes.split(), **options) == calls
