"""A master and three nodes in one process, which reaches nothing outside itself.

A tree's modules, states and runners run in Salt's loader. Salt's transport is replaced by
calls between them, and each program by an output that was recorded from it.
"""

from __future__ import annotations

import functools
import io
import json
import os
import re
import subprocess
import sys
from collections import ChainMap
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import salt.client
import salt.config
import salt.loader
from salt.exceptions import SaltException

from kvmha.jobs.salt_adapter import signed_client
from kvmha.jobs.salt_adapter.master import Master

CASES = Path(__file__).parents[1] / "cases"
MASTER = "master"
_GRAINS = {"os_family": "Debian", "os": "Debian", "osmajorrelease": 12, "osrelease": "12"}
_OUTPUTS = {
    r"cibadmin --query": "cib/same/observed.xml",
    r"crm_mon ": "program_output/crm_mon/2.1.5_fencing_device/output.txt",
    r"corosync-cfgtool ": "program_output/corosync-cfgtool/3.1.7_two_links/output.txt",
    r"corosync-cmapctl": "program_output/corosync-cmapctl/3.1.7/output.txt",
    r"corosync-quorumtool ": "program_output/corosync-quorumtool/3.1.7_without_quorum/output.txt",
    r"stonith_admin --list-reg": "program_output/stonith_admin/2.1.5_registered/output.txt",
    r"virsh .*domstats": "program_output/virsh/9.0.0_domstats/output.txt",
}
_CHANGES = {"os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.link", "os.symlink", "os.chown"}
_NEVER = {"subprocess.Popen", "os.exec", "os.kill", "os.killpg", "socket.connect", "socket.sendto"}
_WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT


class Program:
    """In the place of ``subprocess.Popen``: prints a recorded output, or what virsh echoes."""

    returncode = 0

    def __init__(self, argv, **options):
        self.args, line = argv, " ".join(map(str, argv))
        paths = [CASES / path for start, path in _OUTPUTS.items() if re.match(start, line)]
        text = paths[0].read_text() if paths else "\n".join(re.findall(r"; echo (\S+);", line))
        self.output = text if options.get("text") else text.encode()
        self.stdin, self.stdout, self.stderr = io.BytesIO(), io.BytesIO(), io.BytesIO()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        return None

    def communicate(self, *_, **__):
        return self.output, self.output[:0]

    def poll(self, *_, **__):
        return 0

    wait = kill = poll


def confine(folder: Path) -> None:
    """From now on, start no program, contact nobody, and write only in ``folder``."""

    def hear(event, args):
        is_write = event in _CHANGES or (event == "open" and (args[2] or 0) & _WRITES)
        if is_write and not isinstance(args[0], int):
            # The event of ``open`` lacks dir_fd, which is the local ``folder`` of core.files.
            below = sys._getframe(1).f_locals.get("folder") if event == "open" else args[-1]
            is_below = isinstance(below, int) and below >= 0
            path = Path(f"/proc/self/fd/{below}" if is_below else "", os.fsdecode(args[0]))
            if "__pycache__" not in path.parts and not path.resolve().is_relative_to(folder):
                raise PermissionError(13, "outside of the test", str(path))
        if event in _NEVER:
            raise PermissionError(13, f"no {event} in this test")

    sys.modules["libvirt"] = None  # the hook would not hear it connect; kvmha then uses virsh
    subprocess.Popen = Program
    sys.addaudithook(hear)


class Site:
    """The ``modules`` of ``tree`` by host, and the master's ``states`` and ``runners``."""

    def __init__(self, tree: Path, folder: Path, document: dict):
        self.tree, self.pillar = tree, {"kvmha": document}
        self._reply = functools.cache(self._answer)  # nothing changes here
        self.opts = dict(salt.config.minion_config(None).items()) | {
            "__cli": "salt-run",
            "conf_file": str(folder / "master"),
            **{key: str(folder) for key in ("root_dir", "cachedir", "pki_dir", "sock_dir")},
            "extension_modules": str(folder / "modules"),
            "file_client": "local",
            "pillar": self.pillar,
            "pillar_roots": {},
            "quiet": True,
            "test": False,
            "user": "",
        }
        self.of_salt = {
            "cache.grains": lambda *_, **__: {},
            "pkg.list_pkgs": dict,
            "pkg.version": lambda *_, **__: "",
            "saltutil.is_running": lambda _: [],
            "saltutil.refresh_pillar": lambda **_: True,
            "state.orchestrate": self._orchestrate,
        }
        hosts = [MASTER, *(node["name"] for node in document["nodes"])]
        self.modules = {}
        for host in hosts:
            self.modules[host] = self._load("modules", host)
        self.states, self.runners = self._load("states", MASTER), self._load("runners", MASTER)
        self._connect()

    def _load(self, kind, host):
        role = "master" if host == MASTER else "minion"
        functions = ChainMap(self.of_salt)
        loader = salt.loader.LazyLoader(
            [str(self.tree / f"_{kind}")],
            self.opts | {"id": host, "__role": role, "grains": _GRAINS | {"id": host}},
            tag=kind,
            loaded_base_name=f"salt.loaded.{host.replace('-', '_')}",
            pack={"__salt__": functions, "__context__": {}, "__utils__": {}},
        )
        functions.maps.append(self.modules.get(host, loader))
        list(loader)
        return loader

    def _connect(self):
        """Replace the master's client and its pillar compiler."""
        opts = self.states.opts
        signed_client.start = lambda _, *call: self._job(self._replies(*call[:3]))
        signed_client.sync = lambda *_, **__: None
        Master.load = classmethod(lambda cls, *_, **__: cls(opts, self.pillar))
        for name, module in list(sys.modules.items()):
            if name.startswith("kvmha.") and hasattr(module, "without_libvirt"):
                module.without_libvirt = tuple  # the QEMU of another test would change the plan

    def _job(self, replies):
        return nullcontext(SimpleNamespace(minions=[*replies], poll=lambda: replies, inquire=list))

    def _replies(self, minions, name, kwargs):
        return {
            minion: json.loads(self._reply(minion, name, json.dumps(kwargs))) for minion in minions
        }

    def _answer(self, minion, name, kwargs):
        function = self.of_salt.get(name) or self.modules[minion][name]
        try:
            return json.dumps({"ret": function(**json.loads(kwargs)), "retcode": 0})
        except SaltException as error:
            return json.dumps({"ret": f"ERROR: {error}", "retcode": 1})

    def _orchestrate(self, _sls, **_):
        """Run the first stage of a deployment, which refuses these hosts."""
        results = {}
        for name, state, arguments in (
            ("Stage: plan", "stage", {}),
            ("Hosts", "planned", {"spec": self.pillar["kvmha"]}),
        ):
            result = self.states[f"kvmha.{state}"](name, **arguments) | {"__id__": name}
            results[f"kvmha_|-{name}_|-{name}_|-{state}"] = result | {"__run_num__": len(results)}
        return {"data": {MASTER: results}}
