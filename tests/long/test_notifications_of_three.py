"""The watchers of three real Pacemakers, in namespaces of their own. Needs no lab.

A VM is a file, and fencing succeeds by itself. With KVMHA_RECORD=FOLDER, what the first host that
is on sees is written there: that is where tests/cases/notifications comes from.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually, pause
from kvmha.notifications import desired, system_watcher
from kvmha.notifications.schema import Mail, Notifications
from kvmha.pacemaker.agents import storage_watch
from kvmha.pacemaker.cib.document import EMPTY
from tests import receivers
from tests.conftest import ROOT
from tests.contract import cluster_of_one
from tests.contract.cluster_of_one import Inside

pytestmark = pytest.mark.timeout(1500)

HOSTS = {f"ha-host{number}": number for number in (1, 2, 3)}
SERVER = "10.9.0.254"
NODES = "".join(
    f"node {{\nring0_addr: 10.9.0.{number}\nname: {name}\nnodeid: {number}\n}}\n"
    for name, number in HOSTS.items()
)
CONF = f"""totem {{\nversion: 2\ncluster_name: alpha\ntoken: 6000\n}}\nnodelist {{\n{NODES}}}
quorum {{\nprovider: corosync_votequorum\n}}\nlogging {{\nto_syslog: no\nto_stderr: yes\n}}\n"""
VM = """#!/bin/sh
vm=/run/$OCF_RESOURCE_INSTANCE
case $1 in
    meta-data) /usr/lib/ocf/resource.d/pacemaker/Dummy meta-data ;;
    start) touch $vm ;;
    stop) rm -f $vm ;;
    monitor) test -e $vm || exit 7 ;;
esac
"""
FENCER = """
cat > /run/agent <<'END'
#!/bin/sh
case "$1" in
    getconfignames) echo hostlist ;;
    gethosts) echo ha-host1 ha-host2 ha-host3 ;;
    getinfo-xml) echo '<parameters/>' ;;
    getinfo-*) echo test ;;
    reset) test ! -e "$BROKEN" ;;
esac
END
sed -i "s,\\$BROKEN,$BROKEN," /run/agent
chmod 755 /run/agent
mount --bind /run/agent /usr/lib/stonith/plugins/external/ssh
"""


def _pairs(tag: str, owner: str, **values: str) -> str:
    pairs = "".join(
        f'<nvpair id="{owner}-{name}" name="{name.replace("_", "-")}" value="{value}"/>'
        for name, value in values.items()
    )
    return f'<{tag} id="{owner}-set">{pairs}</{tag}>'


def _resource(name: str, agent: str, inner: str = "") -> str:
    monitor = (
        f'<operations><op id="{name}-op" name="monitor" interval="4s" timeout="60s"/></operations>'
    )
    kind = f'class="ocf" provider="kvmha" type="{agent}"'
    return f'<primitive id="{name}" {kind}>{monitor}{inner}</primitive>'


def _cib() -> str:
    fencer = _pairs("instance_attributes", "f", hostlist=" ".join(HOSTS))
    watch = _pairs("instance_attributes", "w", disks="fs-vmstore=/run/disk", timeout="0")
    resources = [
        f'<primitive id="fencer" class="stonith" type="external/ssh">{fencer}</primitive>',
        f'<clone id="watch">{_resource("storage-watch", "StorageWatch", watch)}</clone>',
        *(_resource(f"vm-{name}", "VirtualDomain") for name in ("db1", "web1")),
    ]
    options = _pairs("cluster_property_set", "o", no_quorum_policy="freeze")
    sticky = _pairs("meta_attributes", "d", resource_stickiness="100")
    return (
        EMPTY.replace("<crm_config/>", f"<crm_config>{options}</crm_config>")
        .replace("<resources/>", f"<resources>{''.join(resources)}</resources>")
        .replace("<constraints/>", f"<constraints/><rsc_defaults>{sticky}</rsc_defaults>")
    )


def _ended_with(stack: contextlib.ExitStack, argv: list[str], **options) -> subprocess.Popen:
    process = stack.enter_context(
        subprocess.Popen(["setpriv", "--pdeathsig=KILL", *argv], **options)
    )
    stack.callback(process.kill)
    return process


class Three:
    """The hosts, on a bridge in a network namespace that also has the servers."""

    def __init__(self, stack: contextlib.ExitStack, folder: Path) -> None:
        self.stack, self.folder, self.hosts, self.boots = stack, folder, {}, 0
        script = (
            f"ip link add br0 type bridge; ip addr add {SERVER}/24 dev br0; ip link set br0 up; "
            "echo; exec sleep infinity"
        )
        switch = _ended_with(
            stack, ["unshare", "--net", "sh", "-ec", script], stdout=subprocess.PIPE
        )
        assert switch.stdout.readline()
        self.switch = ["nsenter", f"--target={switch.pid}", "--net", "--"]
        self.servers = stack.enter_context(receivers.started(folder, SERVER, self.switch))
        self.heard = 0

    def boot(self, name: str) -> None:
        """Start a host with its watcher, which knows nothing of an earlier boot."""
        self.boots += 1
        root, port = self.folder / name, f"port{self.boots}"
        mail = Mail(
            server=SERVER, port=self.servers.smtp, starttls=False, sender="k@x", to=("a@x",)
        )
        notifications = Notifications(mail=mail, webhook="secret:hook")
        settings = desired.Settings("alpha", name, notifications, {"secret:hook": self.servers.url})
        text = desired.files(settings, "", "")[desired.SETTINGS]
        files.write(files.below(root, desired.SETTINGS), text)
        files.remove(files.below(root, system_watcher.MEMORY))
        network = (
            f"hostname {name}; until ip link set eth0 up 2> /dev/null; do sleep 0.2; done; "
            f"ip addr add 10.9.0.{HOSTS[name]}/24 dev eth0; ln -s /dev/zero /run/disk"
        )
        watcher = f"{sys.executable} -m {system_watcher.__name__} {root} &"
        environment = os.environ | {
            "CIB": _cib(),
            "FIRST": f"{FENCER}\n{watcher}",
            "VIRTUAL_DOMAIN": VM,
            "STORAGE_WATCH": storage_watch.SCRIPT.replace(" iflag=direct", ""),
            "BROKEN": str(self.folder / "broken"),
            "PYTHONPATH": str(ROOT / "_utils"),
        }
        spaces = ["--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--mount-proc"]
        script = cluster_of_one.START.replace("hostname ha-host1", network)
        argv = ["unshare", *spaces, "--kill-child", "sh", "-c", script]
        process = _ended_with(self.stack, argv, stdin=subprocess.PIPE, text=True, env=environment)
        process.stdin.write(CONF)
        process.stdin.close()
        children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
        eventually(lambda: "" if children.read_text() else "no namespace", timeout=60, interval=0.1)
        pid = int(children.read_text())
        cable = f"ip link add {port} type veth peer name eth0 netns {pid}"
        Runner().run([*self.switch, "sh", "-ec", f"{cable}; ip link set {port} master br0 up"])
        self.hosts[name] = process, Inside(pid)

    def power_off(self, name: str) -> None:
        """End all processes of a host."""
        self.hosts.pop(name)[0].kill()

    def run(self, command: str, host: str = "") -> str:
        """Run a line of shell on ``host``, by default on the first that is on."""
        return self.hosts[host or min(self.hosts)][1].run(["sh", "-c", command]).stdout

    def look(self):
        """Return what the first host that is on sees."""
        return system_watcher.observe(self.hosts[min(self.hosts)][1])

    def until(self, holds) -> None:
        """Wait until ``holds`` for a look."""
        eventually(lambda: "" if (it := self.look()) and holds(it) else f"{it}", timeout=300)

    def news(self, count: int, record: str = "") -> list[str]:
        """Return the new messages, three looks after there are ``count`` of them."""

        def missing() -> str:
            got = self.servers.got("mail")[self.heard :]
            return "" if len(got) >= count else f"only {got} with {self.look()}"

        eventually(missing, timeout=200)
        pause(15)
        self.record(record)
        mails, posts = (
            [item["sentence"] for item in self.servers.got(by)[self.heard :]]
            for by in ("mail", "webhook")
        )
        assert mails == posts
        self.heard += len(mails)
        return mails

    def record(self, name: str) -> None:
        """Keep what the first host sees as a case."""
        if name and (folder := os.environ.get("KVMHA_RECORD")):
            files.write(f"{folder}/{name}.xml", self.run("crm_mon -1 --inactive --output-as=xml"))


@pytest.fixture
def three(tmp_path: Path) -> Iterator[Three]:
    with contextlib.ExitStack() as stack:
        cluster = Three(stack, tmp_path)
        for name in HOSTS:
            cluster.boot(name)
        cluster.until(lambda look: len(look.online) == 3 and len(look.running) == 2)
        yield cluster


def test_each_event_is_sent_once_and_planned_work_is_none(three: Three) -> None:
    dc = three.look().dc
    first, second = sorted(HOSTS.keys() - {dc})
    three.run(f"crm_resource -r vm-db1 --ban --node {first}; crm_resource -r vm-web1 -B -N {first}")
    three.run(f"crm_attribute -N {second} -n standby -v on")
    three.until(lambda look: list(look.running.values()) == [dc, dc])
    three.run(f"crm_attribute -N {second} -n standby -D; crm_resource -r vm-db1 --clear")
    three.run("crm_resource -r vm-web1 --clear")
    assert three.news(0, "healthy") == []

    three.run("rm /run/vm-web1", dc)
    assert three.news(1, "vm_failed") == [f"A VM has failed: web1 on {dc} (monitor: not running)."]

    three.run("rm /run/disk", dc)
    assert three.news(1) == [f"Storage fs-vmstore is unreachable from {dc}."]
    assert three.servers.got("webhook")[-1]["node"] == first
    three.run("ln -s /dev/zero /run/disk", dc)

    (three.folder / "broken").touch()
    three.power_off(dc)
    (unfenced,) = three.news(1, "fencing_failed")
    assert unfenced.startswith(f"Host {dc} could not be fenced")
    (three.folder / "broken").unlink()
    three.run(f"stonith_admin --reboot {dc}; stonith_admin --reboot {dc}")
    fenced, failover = three.news(2, "failed_over")
    places = three.look().running
    assert fenced.startswith(f"Host {dc} was fenced by ")
    moved = f"db1 on {places['db1']}, web1 on {places['web1']}"
    assert failover == f"Failover from {dc}: restarted {moved}."

    three.boot(dc)
    three.until(lambda look: len(look.online) == 3)
    assert three.news(0, "host_back") == []

    three.power_off(dc)
    three.power_off(first)
    assert three.news(1, "no_quorum") == [
        f"Quorum is lost on {second} without {', '.join(sorted([dc, first]))}."
    ]
