"""Hosts that run the real script of StorageWatch, in a time that the test sets.

The clock, the disks and the programs of Pacemaker and corosync are stand-ins: shell functions that
read files. Like that of Pacemaker 2.1.5, ``attrd_updater`` lists only the agent's own node while
the environment names one. test_storage_watch_cluster.py uses the real programs.
"""

from __future__ import annotations

import functools
import math
import os
import subprocess
import sys
import tempfile

from kvmha.core.wait import eventually
from kvmha.stack.resources.agents import storage_watch, virtual_domain
from tests.conftest import ROOT

RELEASE = "1e032b12"  # its hosts ask for fencing without counting who is left
STANDIN_CLOCK = """
read() { # of the uptime
    if [[ $2$3 == now_ ]]; then now=$UPTIME; else builtin read "$@"; fi
}
timeout() { [[ $1 != --* ]] || shift; "${@:2}"; }
logger() { echo "${@: -1}" >> "$KVMHA_RUN/log"; }
exec 9>&1 # the caller waits for each check in the background that has not closed it
"""
_STANDINS = r"""
crm_mon() { cat "$WORLD/crm_mon"; }
cibadmin() { cat "$WORLD/cibadmin"; }
corosync-quorumtool() { cat "$WORLD/quorumtool"; }
corosync-cmapctl() { :; }
dmesg() { cat "$KVMHA_RUN/dmesg" 2> /dev/null; }
dd() {
    local disk=${1#if=}
    [[ ! -e $KVMHA_RUN/broken-dd ]] || return 126
    [[ " $FAILING " != *" $disk "* ]] || return
    [[ " $WAITING " == *" $disk "* ]] || return 0
    exec 8<> "$KVMHA_RUN/$disk" && : > "$KVMHA_RUN/$disk.waits"
    exec 9>&-
    read -r -t 600 <&8
}
attrd_updater() {
    local - value file=$WORLD/attributes/$2@$OCF_RESKEY_CRM_meta_on_node
    [[ ! -e $KVMHA_RUN/broken-attrd ]] || return 102
    set +o noglob
    case $* in
        *--query*) for file in "$file"*; do
            [[ -e $file ]] && read -r value < "$file" &&
                echo "name=\"$2\" host=\"${file##*@}\" value=\"$value\""
        done; true ;;
        *--delete*) rm -f "$file" ;;
        *--update*) echo "${@: -1}" > "$file" ;;
    esac
}
"""
_WITH_KERNEL_FILES = """mount --bind "$0/sys" /sys/fs; mount --bind "$0/mounts" /proc/$$/mounts
exec "$@"
"""


@functools.cache
def released(agent=storage_watch):
    """Return the script that the module ``agent`` had in RELEASE."""
    name = agent.__name__.rpartition(".")[2]
    code = f"from kvmha.pacemaker.agents.{name} import SCRIPT; print(end=SCRIPT)"
    with tempfile.NamedTemporaryFile(suffix=".zip") as library:
        subprocess.check_call(
            ["git", "-C", ROOT, "archive", "-o", library.name, f"{RELEASE}:_utils"]
        )
        return subprocess.check_output(
            [sys.executable, "-Sc", code], env={"PYTHONPATH": library.name}, text=True
        )


class Hosts:
    """Each letter of ``names`` is a host. ``storage`` has the disks of each storage."""

    def __init__(self, folder, names="abc", storage=None, script=storage_watch.SCRIPT):
        self.folder, self.names, self.time = folder, names, 1000
        self.storage = storage or {"lun-db": ["db"]}
        self.params = {"timeout": "30", "holds": ""}
        self.holds = {}  # by host, in place of the parameter
        self.vms = {}  # name: host, storage
        self.modes = {}  # by host: down, standby, maintenance or shutdown
        self.votes, self.qdevice = dict.fromkeys(names, 1), None  # 0: it does not vote
        self.flags = "2Node" if len(names) == 2 else ""
        self.sbd, self.fencer = [], "fence_sbd"
        self._delays, self._reads = {}, {}  # by host and disk; a delay of None is an error
        (folder / "attributes").mkdir(parents=True)
        (folder / "standins").write_text(STANDIN_CLOCK + _STANDINS)
        for host in names:
            (folder / host).mkdir()
            self.install(host, script)
            assert self.act(host, "start") == 0

    def install(self, host, script=storage_watch.SCRIPT):
        (self.folder / host / "new").write_text(script)
        (self.folder / host / "new").rename(self.folder / host / "agent")

    def mount(self, host, filesystem, errors=0, at="/srv/db"):
        for name in ("gfs2/alpha:lun-db/withdraw", "ext4/dm-1/errors_count"):
            file = self.folder / host / "sys" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"{errors}\n")
        (self.folder / host / "mounts").write_text(f"/dev/dm-1 {at} {filesystem},relatime 0 0\n")

    def act(self, host, action):
        own = self.folder / host
        delays = {disk: delay for (name, disk), delay in self._delays.items() if name == host}
        params = self.params | {
            "disks": " ".join(f"{name}={';'.join(disks)}" for name, disks in self.storage.items()),
            "holds": self.holds.get(host, self.params["holds"]),
            "CRM_meta_on_node": host,
        }
        environment = {f"OCF_RESKEY_{name}": value for name, value in params.items()} | {
            "PATH": os.environ["PATH"],
            "BASH_ENV": str(self.folder / "standins"),
            "KVMHA_RUN": str(own),
            "WORLD": str(self.folder),
            "UPTIME": str(self.time),
            "SBD_DEVICE": ";".join(self.sbd),
            "FAILING": " ".join(disk for disk, delay in delays.items() if delay is None),
            "WAITING": " ".join(disk for disk, delay in delays.items() if delay),
        }
        alone = ["unshare", "--mount", "sh", "-ec", _WITH_KERNEL_FILES, own]
        argv = [*(alone if (own / "mounts").exists() else ()), "bash", own / "agent", action]
        done = subprocess.run(argv, env=environment, input=b"", capture_output=True, check=False)
        assert not done.stderr
        for disk in delays:
            if (own / f"{disk}.waits").exists():
                self._reads.setdefault((host, disk), self.time)
        return done.returncode

    def wait(self, seconds):
        """Run the monitors. Pacemaker shows a request for fencing only in the next round."""
        for _ in range(seconds // 5):
            self.time += 5
            self._answer_reads()
            self._describe_cluster()
            for host in self.serving:
                assert self.act(host, "monitor") == 0

    @property
    def serving(self):
        return [host for host in self.names if host not in self.modes]

    def set_mode(self, host, mode):
        self.modes[host] = mode
        for file in (self.folder / "attributes").glob(f"*@{host}"):
            if mode != "maintenance":
                file.unlink()

    def delay(self, hosts, seconds, *disks):
        """Let each read of ``disks`` (default: all, with SBD's) take that long."""
        everything = [disk for each in (*self.storage.values(), self.sbd) for disk in each]
        for host in hosts:
            for disk in disks or everything:
                self._delays[host, disk] = seconds
                if not (self.folder / host / disk).exists():
                    os.mkfifo(self.folder / host / disk)
        self._answer_reads()

    def fail(self, hosts, *disks):
        self.delay(hosts, None, *disks)

    def hang(self, hosts, *disks):
        self.delay(hosts, math.inf, *disks)

    def heal(self, hosts, *disks):
        self.delay(hosts, 0, *disks)

    def having(self, attribute):
        files = (self.folder / "attributes").glob(f"{attribute}@*")
        return sorted({file.name.partition("@")[2] for file in files})

    @property
    def lost(self):
        return self.having("kvmha-lost-*")

    @property
    def asking(self):
        return self.having("terminate")

    def text(self, host, name):
        file = self.folder / host / name
        return file.read_text() if file.exists() else ""

    def unreachable(self, host):
        return self.text(host, "storage/unreachable").split()[:2]

    @property
    def expected_votes(self):
        return sum(self.votes.values()) + (self.qdevice is not None)

    @property
    def quorum(self):
        return 1 if self.flags == "2Node" else self.expected_votes // 2 + 1

    def _answer_reads(self):
        for (host, disk), began in list(self._reads.items()):
            if self.time - began >= (self._delays[host, disk] or 0):
                del self._reads[host, disk]
                (self.folder / host / f"{disk}.waits").unlink()
                (self.folder / host / disk).write_text("\n")
                self._await_result(host, disk)

    def _await_result(self, host, disk):
        result = f"storage/probes/{disk}.result"
        eventually(
            lambda: "" if self.text(host, result)[:1].isdigit() else "reads",
            timeout=120,
            interval=0.001,
        )

    def _describe_cluster(self):
        status, resources, asking = [], ["<resources>"], self.asking
        quorum = [f"Expected votes:   {self.expected_votes}", f"Quorum:           {self.quorum}  "]
        quorum += [f"Flags:            {self.flags} Quorate", "    Nodeid      Votes Name"]
        column = {None: "", 0: "A,NV,NMW", 1: "A,V,NMW"}[self.qdevice]
        for number, host in enumerate(self.names, 1):
            mode = self.modes.get(host)
            flags = {"online": mode != "down", "unclean": host in asking}
            flags |= {name: mode == name for name in ("standby", "maintenance", "shutdown")}
            words = " ".join(f'{name}="{value}"'.lower() for name, value in flags.items())
            status.append(f'<node name="{host}" id="{number}" {words}/>')
            if mode != "down":
                quorum.append(f"{number:10} {self.votes[host]:10} {column} 192.0.2.{number}")
        if column:
            quorum.append(f"{0:10} {self.qdevice:10}            Qdevice")
        status.append(f'<resource id="fencer" resource_agent="stonith:{self.fencer}">')
        for vm, (host, storage) in self.vms.items():
            status.append(f'<resource id="vm-{vm}" resource_agent="{virtual_domain.AGENT}">')
            status.append(f'<node name="{host}" id="{self.names.index(host) + 1}" cached="true"/>')
            resources.append(f'<primitive id="vm-{vm}" type="VirtualDomain">')
            resources.append(f'<nvpair id="{vm}-storage" name="storage" value="{storage}"/>')
        for name, lines in {"crm_mon": status, "cibadmin": resources, "quorumtool": quorum}.items():
            if self.text("", name) != "\n".join(lines):
                (self.folder / name).write_text("\n".join(lines))
