"""Three real Pacemakers, each like ``cluster_of_one``, on a bridge in a namespace of its own.

libvirt and the VMs are stand-ins: see ``standin_vms``. Fencing ends all processes of a host, which
then stays off. For another version of Pacemaker, the hosts mount another /usr. They see all other
files of this machine, such as the temporary ones that the library hands to programs.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core import files, xml_text
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cib import Cib
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load_part
from kvmha.stack.resources import desired
from kvmha.stack.resources import vms as vm_resources
from kvmha.stack.resources.transition import simulation
from lab import chroot
from tests.support.real import cluster_of_one
from tests.support.real.cluster_of_one import Inside
from tests.support.real.standin_vms import AGENT, STOCK, StandinVm

VERSIONS = (2, 3)
PATIENCE = 180  # seconds
HOSTS = {f"ha-host{number}": number for number in (1, 2, 3)}
BRIDGE = "10.9.0.254"
_NODES = "".join(
    f"node {{\nring0_addr: 10.9.0.{number}\nname: {name}\nnodeid: {number}\n}}\n"
    for name, number in HOSTS.items()
)
# The token outlasts a busy machine. Without frequent pings, it would delay the links at boot.
CONF = f"""\
totem {{
    version: 2
    cluster_name: alpha
    token: 10000
    interface {{
        linknumber: 0
        knet_ping_interval: 200
        knet_ping_timeout: 10000
    }}
}}
nodelist {{
{_NODES}}}
quorum {{
    provider: corosync_votequorum
}}
logging {{
    to_syslog: no
    to_stderr: yes
}}
"""
PROPERTIES = {
    "no-quorum-policy": "freeze",
    "dc-deadtime": "2s",
    "startup-fencing": False,  # of a host that is slow to boot
    # Under load, Pacemaker would run one action at a time, and a held one would block all others.
    "load-threshold": "10000%",
    "node-action-limit": 8,
}
_CONTROLLER = "pid=$(grep -ls '^pacemaker-contr' /proc/[0-9]*/comm | cut -d/ -f3)"
_STANDIN_FENCER = """\
#!/bin/sh
eval "$(grep -E '^(action|nodename)=')"
case $action in
    metadata) echo '<resource-agent name="fence_legacy"><parameters/><actions/></resource-agent>' ;;
    reboot | off)
        [ ! -e /run/shared/fencing-fails ] && cd "/run/shared/$nodename" || exit 1
        echo 1<> power-switch
        flock powered rm -f active/* ;;
esac
"""
_PREPARE = """\
mkdir /run/shared
mount --bind "$SHARED" /run/shared
mount --bind "$SHARED/fencer" /usr/sbin/fence_legacy
mount --bind "$SHARED/$NAME/var-log" /var/log
# A Pacemaker that panics must not reset this machine.
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
exec 9> "$SHARED/$NAME/powered"
flock 9
until ip link set eth0 up 2> /dev/null; do sleep 0.1; done
ip addr add "$ADDRESS/24" dev eth0
"""
# The corosync of a fenced host signs off, so that the others need not wait for the token.
_FIRST = """\
corosync=$!
trap 'kill $corosync; wait $corosync; exit' USR1
{ read -r _ < "$SHARED/$NAME/power-switch"; kill -USR1 $$; } &
until corosync-quorumtool -s | grep -q 'Quorate: *Yes'; do sleep 0.2; done
"""


def cib_with(*parts: Cib) -> str:
    """Return a CIB with the hosts' properties and fencing device, and with ``parts``."""
    fencer = {"id": "fencer", "agent": "stonith:fence_legacy"}
    fencer["params"] = {"pcmk_host_list": " ".join(HOSTS)}
    own = {"properties": PROPERTIES, "resources": [fencer]}
    own["rsc_defaults"] = {"resource-stickiness": 200}
    text = cib.EMPTY
    for part in (load_part({"cib": own}).cib, *parts):
        text = cib_merge.edit(text, desired.of_words(part, unmanaged="keep"))[0]
    return text


def until(holds: Callable[[], object], missing: str) -> None:
    """Wait until ``holds`` returns something true; else fail with the words ``missing``."""
    eventually(lambda: "" if holds() else missing, timeout=PATIENCE, interval=0.2)


class Three:
    """The hosts, which begin with the CIB ``text`` and end with ``stack``.

    Their logs stay in ``folder``, as shared/HOST/var-log.
    """

    def __init__(self, stack: contextlib.ExitStack, folder: Path, text: str, usr: str = "") -> None:
        self.stack, self.shared, self.text, self.usr = stack, folder / "shared", text, usr
        self.hosts: dict[str, tuple[subprocess.Popen, Inside]] = {}
        self.boots = 0
        files.make_folder(self.shared / "log")
        files.write(self.shared / "fencer", _STANDIN_FENCER, mode=0o755)
        files.write(self.shared / "stock", STOCK.read_text(), mode=0o755)
        for name in HOSTS:
            for part in ("active", "hold", "fail", "var-log"):
                files.make_folder(self.shared / name / part)
            os.mkfifo(self.shared / name / "power-switch")
        script = (
            f"ip link add br0 type bridge; ip addr add {BRIDGE}/24 dev br0; ip link set br0 up; "
            "echo; exec sleep infinity"
        )
        argv = ["unshare", "--net", "sh", "-ec", script]
        switch = stack.enter_context(cluster_of_one.running(argv, stdout=subprocess.PIPE))
        assert switch.stdout.readline()
        self.switch = ["nsenter", f"--target={switch.pid}", "--net", "--"]

    def boot(self, name: str, first: str = "", **variables: str) -> None:
        """Start a host, which knows nothing of an earlier boot; see ``cluster_of_one.booting``."""
        self.boots += 1
        variables |= {"NAME": name, "ADDRESS": f"10.9.0.{HOSTS[name]}", "SHARED": str(self.shared)}
        variables |= {"USR": self.usr, "PREPARE": _PREPARE, "VIRTUAL_DOMAIN": AGENT}
        process, pid = self.stack.enter_context(
            cluster_of_one.booting(CONF, self.text, _FIRST + first, **variables)
        )
        port = f"port{self.boots}"
        cable = f"ip link add {port} type veth peer name eth0 netns {pid}"
        Runner().run([*self.switch, "sh", "-ec", f"{cable}; ip link set {port} master br0 up"])
        self.hosts[name] = process, Inside(pid)

    def power_off(self, name: str) -> None:
        """End all processes of a host. The others notice when the token is lost."""
        self.hosts.pop(name)[0].kill()
        self._delete(f"{name}/active/*")

    def powered(self) -> list[str]:
        """Return the hosts that are on."""
        return sorted(name for name, (process, _) in self.hosts.items() if process.poll() is None)

    def break_fencing(self) -> None:
        """Make all fencing fail."""
        (self.shared / "fencing-fails").touch()

    def mend_fencing(self) -> None:
        """Let fencing succeed again."""
        self._delete("fencing-fails")

    def on(self, host: str = "") -> Inside:
        """Return the runner of ``host``, by default of the first that is on."""
        return self.hosts[host or self.powered()[0]][1]

    def run(self, command: str, host: str = "") -> str:
        """Run a line of shell there."""
        return self.on(host).run(["sh", "-c", command]).stdout

    def vm(self, name: str) -> StandinVm:
        """Return the controls and the log of a VM."""
        return StandinVm(name, self.shared, HOSTS)

    def release_all(self) -> None:
        """Let all actions of all VMs go on and succeed."""
        self._delete("*/fail/*", "*/hold/*")

    def set_role(self, vm: str, role: str) -> None:
        """Ask for the VM to be Started or Stopped, without waiting."""
        self.run(f"crm_resource -r vm-{vm} --meta -p target-role -v {role}")

    def weaken_dc(self, rival: str = "") -> None:
        """Make the DC lose the next election, if that comes soon.

        The controller that has used the most CPU time wins, so another one is kept busy: SIGUSR2
        tells it to turn off its blackbox, which is off already.
        """
        dc = pacemaker.status(self.on())["dc"]
        rival = rival or next(name for name in self.powered() if name != dc)
        ticks = "cut -d' ' -f14 /proc/$pid/stat"
        goal = int(self.run(f"{_CONTROLLER}; {ticks}", dc)) + 10
        busy = f"{_CONTROLLER}; for _ in $(seq 50000); do kill -USR2 $pid; done; {ticks}"
        eventually(
            lambda: "" if int(self.run(busy, rival)) >= goal else f"{rival} is behind {dc}",
            timeout=PATIENCE,
            interval=0,
        )

    def signal_controller(self, host: str, signal: str) -> None:
        """Send a signal, such as STOP, to the controller of ``host``."""
        self.run(f"{_CONTROLLER}; kill -{signal} $pid", host)

    def call_election(self) -> None:
        """Replace the section of nodes, which makes each version of Pacemaker elect a DC."""
        nodes = cib.parse(pacemaker.require_cib(self.on())).find("configuration/nodes")
        nodes[0].set("description", f"{nodes[0].get('description', '')}.")
        argv = ["cibadmin", "--replace", "--scope=nodes", "--xml-pipe"]
        self.on().run(argv, stdin=xml_text.text_of(nodes))

    def is_dc_at(self, *states: str) -> bool:
        """Return True if the DC's controller is in one of ``states``."""
        argv = ["crmadmin", "--quiet", "--status", pacemaker.status(self.on())["dc"] or "ha-host1"]
        return self.on().run(argv, ok=None).output in states

    def elect(self, host: str) -> None:
        """Make ``host`` the DC."""

        def has_won() -> bool:
            if pacemaker.status(self.on())["dc"] == host:
                return True
            self.weaken_dc(host)
            self.call_election()
            self.settle()
            return False

        until(has_won, f"{host} is not elected")

    def settle(self) -> None:
        """Wait until all hosts that are on have joined, and the cluster has nothing left to do."""

        def missing() -> str:
            states = [
                self.on(name).run(["crmadmin", "--quiet", "--status", name], ok=None).output
                for name in self.powered()
            ]
            if [state for state in states if state != "S_NOT_DC"] != ["S_IDLE"]:
                return f"the controllers are at {states}; logs: {self.shared}"
            # Not crm_resource --wait, which takes two seconds each time.
            scheduled = simulation.simulate(self.on(), pacemaker.require_cib(self.on()))
            return "; ".join(map(str, crm_simulate.actions(scheduled)))

        eventually(missing, timeout=PATIENCE, interval=0.2)

    def reset(self, *running: str) -> None:
        """Return to three hosts and the first CIB, start the VMs ``running``, and clear the log."""
        self.mend_fencing()
        self.release_all()
        for name in HOSTS.keys() - self.powered():
            self.boot(name)
        self.settle()
        first = cib.parse(self.text).find("configuration")
        for name, number in HOSTS.items():
            first.find("nodes").append(first.makeelement("node", id=str(number), uname=name))
        argv = ["cibadmin", "--replace", "--scope=configuration", "--xml-pipe"]
        self.on().run(argv, stdin=xml_text.text_of(first))
        self.settle()
        until(lambda: not list(self.shared.glob("*/active/*")), "a VM has not stopped")
        self.settle()
        if pacemaker.status(self.on())["failures"]:
            self.run("crm_resource --cleanup")
            until(lambda: "fail-count-" not in pacemaker.require_cib(self.on()), "failures remain")
        for name in running:
            self.set_role(name, "Started")
        self.settle()
        assert self.powered() == list(HOSTS), f"a host has ended; logs: {self.shared}"
        self._delete("log/*")

    def _delete(self, *patterns: str) -> None:
        for pattern in patterns:
            for path in self.shared.glob(pattern):
                path.unlink(missing_ok=True)


@contextlib.contextmanager
def started(folder: Path, spec: ClusterSpec, version: int) -> Iterator[Three]:
    """Yield three hosts with that major ``version`` of Pacemaker, and the VMs of ``spec``, stopped.

    The VMs have the resources and the preferred hosts that kvmha gives them, but no storage.
    """
    resources = (vm_resources.primitive(spec, replace(vm, stopped=True)) for vm in spec.vms)
    wishes = (item for vm in spec.vms for item in vm_resources.constraints(spec, vm) if item.node)
    text = cib_with(
        Cib(resources=tuple(resources), constraints=(*wishes, vm_resources.keep_in_place()))
    )
    with contextlib.ExitStack() as stack:
        three = Three(stack, folder, text, _usr(version))
        for name in HOSTS:
            three.boot(name)
        three.settle()
        assert three.run("crm_attribute --name=dc-version --quiet").startswith(f"{version}.")
        yield three


def _usr(version: int) -> str:
    """Return the /usr with that version of Pacemaker; nothing if it is this machine's own."""
    if Runner().run(["pacemakerd", "--version"]).stdout.startswith(f"Pacemaker {version}."):
        return ""
    if version == 2:
        pytest.skip("Pacemaker 2 is tested where it is the machine's own")
    return str(chroot.pacemaker_usr("trixie"))
