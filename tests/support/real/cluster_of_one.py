"""A real corosync and Pacemaker of one node, in namespaces of its own: no privileges outside.

The node is called ha-host1. Its daemons see their own /run, /dev/shm, /etc/corosync and state.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Result, Runner
from kvmha.core.wait import eventually
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.resources.agents import (
    filesystem,
    retry,
    storage_watch,
    uplink_watch,
    virtual_domain,
)

CONF = """\
totem {
    version: 2
    cluster_name: alpha
    transport: knet
    token: 1000
}
nodelist {
    node {
        ring0_addr: 127.0.0.1
        name: ha-host1
        nodeid: 1
    }
}
quorum {
    provider: corosync_votequorum
}
logging {
    to_syslog: no
    to_stderr: yes
}
"""
# A node alone waits 20 s for others before it makes itself DC.
PROPERTIES = """\
<crm_config><cluster_property_set id="cib-bootstrap-options">
  <nvpair id="cib-bootstrap-options-dc-deadtime" name="dc-deadtime" value="2s"/>
</cluster_property_set></crm_config>"""
CIB = EMPTY.replace("<crm_config/>", PROPERTIES)
START = """\
set -e
[ -z "$USR" ] || mount --bind "$USR" /usr
AGENTS=/usr/lib/ocf/resource.d/kvmha
for place in /run /dev/shm /var/lib/pacemaker /var/lib/corosync /etc/corosync /var/log $AGENTS; do
    mkdir -p "$place"
    mount -t tmpfs tmpfs "$place"
done
printf '%s' "$VIRTUAL_DOMAIN" > $AGENTS/VirtualDomain
printf '%s' "$STORAGE_WATCH" > $AGENTS/StorageWatch
printf '%s' "$UPLINK_WATCH" > $AGENTS/UplinkWatch
[ -z "$FILESYSTEM" ] || printf '%s' "$FILESYSTEM" > $AGENTS/Filesystem
printf '%s' "$RETRY" > $AGENTS/Retry
chmod 755 $AGENTS/*
hostname "$NAME"
eval "$PREPARE"
ip link set lo up
mkdir -p /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores /run/lock
mkdir -p /var/lib/pacemaker/blackbox /run/crm /var/log/pacemaker
printf '%s' "$CIB" > /var/lib/pacemaker/cib/cib.xml
chmod 600 /var/lib/pacemaker/cib/cib.xml
chown -R hacluster:haclient /var/lib/pacemaker /run/crm /var/log/pacemaker
cat > /etc/corosync/corosync.conf
corosync -f > /var/log/corosync.log 2>&1 &
until corosync-cmapctl -g totem.version; do sleep 0.2; done > /dev/null 2>&1
eval "$FIRST"
unset VIRTUAL_DOMAIN STORAGE_WATCH FILESYSTEM UPLINK_WATCH
pacemakerd > /var/log/pacemakerd.log 2>&1 &
wait $!  # and for whatever else loses its parent
"""
_DUMMY = "/usr/lib/ocf/resource.d/pacemaker/Dummy"
# As ``first``: the agent Dummy waits in an action for as long as /run/hold-ACTION exists.
SLOW_DUMMY = f"""\
cp {_DUMMY} /run/Dummy
cat > /run/slow <<'END'
#!/bin/sh
while [ -e "/run/hold-$1" ]; do sleep 0.5; done
exec /run/Dummy "$@"
END
chmod +x /run/slow
mount --bind /run/slow {_DUMMY}
"""


def inside(pid: int) -> list[str]:
    """Return words to put before a program, to run it on the node."""
    spaces = ["--mount", "--uts", "--ipc", "--net", "--pid"]
    return ["nsenter", f"--target={pid}", *spaces, "--"]


class Inside(Runner):
    """Runs programs on the node."""

    def __init__(self, pid: int) -> None:
        super().__init__()
        self.pid = pid

    def run(self, argv, **options) -> Result:
        return super().run([*inside(self.pid), *argv], **options)


@contextlib.contextmanager
def started(conf: str = CONF, cib: str = CIB, first: str = "") -> Iterator[int]:
    """Start the node; yield the process that ``Inside`` wants; end all of it afterwards.

    ``conf`` is its corosync.conf, ``cib`` what Pacemaker starts with; the shell does ``first``
    right before that.
    """
    with booting(conf, cib, first, FILESYSTEM=filesystem.SCRIPT) as (process, pid):
        _wait_for_dc(process, pid)
        yield pid


@contextlib.contextmanager
def running(argv: list[str], **options) -> Iterator[subprocess.Popen]:
    """Yield a program that is killed afterwards, or with this process, however that ends."""
    with subprocess.Popen(["setpriv", "--pdeathsig=KILL", *argv], **options) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def booting(
    conf: str, cib: str, first: str, **variables: str
) -> Iterator[tuple[subprocess.Popen[str], int]]:
    """As ``started``, without waiting; yield the process whose end ends the node, and the pid.

    ``variables`` are those of START: the host's NAME, a folder USR to mount on /usr, the texts of
    the agents, and shell to PREPARE the host before corosync starts.
    """
    spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--mount-proc"]
    argv = ["unshare", *spaces, "--kill-child", "sh", "-c", START]
    environment = os.environ | {"CIB": cib, "FIRST": first}
    environment |= {
        "NAME": "ha-host1",
        "USR": "",
        "PREPARE": "",
        "RETRY": retry.SCRIPT,
        "UPLINK_WATCH": uplink_watch.SCRIPT,
    }
    environment |= {"VIRTUAL_DOMAIN": virtual_domain.SCRIPT, "STORAGE_WATCH": storage_watch.SCRIPT}
    with running(argv, stdin=subprocess.PIPE, text=True, env=environment | variables) as process:
        assert process.stdin
        process.stdin.write(conf)
        process.stdin.close()
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
        eventually(lambda: "" if children.read_text() else "no namespace", timeout=60, interval=0.1)
        yield process, int(children.read_text())


def _wait_for_dc(process: subprocess.Popen[str], pid: int) -> None:
    def missing() -> str:
        if process.poll() is not None:
            raise AssertionError("the node has ended: see what it printed")
        try:
            status = pacemaker.status(Inside(pid))
        except CommandFailed as error:  # ended with the node, for example
            return str(error)
        return "" if status["dc"] else f"no DC: {status['nodes']}"

    eventually(missing, timeout=120)
