"""Calls functions of our modules as a minion would, and records what they do to the machine.

Run as a program, since an audit hook (PEP 578) lasts as long as its process. It reads a JSON
document from standard input: ``opts`` of Salt, ``document`` for ``{...}`` in examples, and
``calls``, a list of ``[function, words]`` (of runners, where ``runners`` is true). It prints one
line of JSON for each call: ``programs`` that were started, ``files`` that were written or changed,
and ``answer`` or ``error``. No program that may change anything is started, and no such file is
touched: the hook refuses, and the record has it all the same. With ``planted``, a part of a path,
no program at all is started, and ``touched`` says how each call used such a path.
``watched`` are folders below our own that count all the same. ``synced`` are the minions that were
to fetch modules, ``guarded`` the read-only calls, and ``refused`` the changes that these tried.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# Programs that only look, as regular expressions of their whole command line.
LOOKS = (
    r"attrd_updater --name=kvmha-storage --query --all",
    r"certutil -L .*",
    r"vgcfgbackup --readonly --file \S+ \S+",
    r"cibadmin --query.*",
    r"corosync -[vt].*",
    r"corosync-(quorumtool|cfgtool) -[sb]",
    r"corosync-cmapctl( -[gm])?( [\w.]+)*",
    r"crm_(mon|simulate|verify) .*",
    r"crm_attribute .*--query.*",
    r"crm_resource .*--(locate|list|show-metadata|list-agents).*",
    r"crm_node -.*",
    r"dmsetup table \S+",
    r"dpkg-query .*",
    r"(/usr/bin/)?firewall-cmd --(state|get|list|info|policy=\S+ --(get|list)).*",
    r"(/usr/sbin/)?ip .*(show|-json).*",
    r"iscsiadm -m (session|node)( -P \d)?",
    r"journalctl --quiet --output=.*",
    r"lvm (fullreport|lvs|vgs|pvs|lvmconfig) .*",
    r"multipath(d show .*| -t)",
    r"nft --check .*",
    r"lvmlockctl --info",
    r"qemu-img info .*",
    r"sbd (-d \S+ )+(dump|list)",
    r"stonith_admin --(list|query|history|metadata).*",
    r"systemctl (--quiet )?(is-|show|cat|list).*",
    r"(modinfo|lsmod|lsblk|blkid|udevadm info|wipefs (--json )?--no-act|sysctl -n) ?.*",
    r"\S+ --version",  # Salt's own modules ask before they load
    r"virsh .*(list|dumpxml|domstats|version|capabilities|domcapabilities|cpu-baseline).*",
    r"virsh .* (--help|hostname|domblkerror \S+)",
    r"(ssh-keygen -l|uname|hostname|getenforce|rpm -q|systemd-detect-virt).*",
)
_CHANGES_A_FILE = (
    *("os.remove", "os.rename", "os.mkdir", "os.rmdir", "os.link", "os.symlink", "os.truncate"),
    *("os.chmod", "os.chown", "os.utime", "os.setxattr", "os.kill", "os.killpg", "shutil.rmtree"),
)
_USES_A_PATH = ("open", "os.listdir", "os.scandir", "subprocess.Popen", *_CHANGES_A_FILE)
_RECORDED = ("programs", "files", "touched", "synced", "guarded", "refused")
_WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND


class Watch:
    """The audit hook of this process; ``folders`` are places of our own, where all is allowed."""

    def __init__(self, folders: list[str], watched: list[str], planted: str = "") -> None:
        self.folders, self.watched = tuple(folders), tuple(watched)
        self.synced: list[str] = []
        self.guarded: list[str] = []
        self.refused: list[str] = []
        self.planted = planted
        self.touched: list[str] = []
        self.is_on = False
        self.programs: list[str] = []
        self.files: list[str] = []
        sys.addaudithook(self._hear)

    def _hear(self, event: str, args: tuple[Any, ...]) -> None:
        if not self.is_on:
            return
        if self.planted and event in _USES_A_PATH and self.planted in repr(args):
            self.touched.append(event)
        if event == "subprocess.Popen":
            line = shlex.join(map(str, args[1]))
            if self.planted or not any(re.fullmatch(pattern, line, re.DOTALL) for pattern in LOOKS):
                self.programs.append(line)
                raise PermissionError(f"only looks are allowed: {line}")
        elif event == "open" and isinstance(args[0], (str, bytes, os.PathLike)):
            if isinstance(args[2], int) and args[2] & _WRITES:
                # The event does not have dir_fd: it is the local ``folder`` in kvmha.core.files.
                self._refuse(event, args[0], sys._getframe(1).f_locals.get("folder"))
        elif event in _CHANGES_A_FILE:
            self._refuse(event, args[0], args[-1])

    def _refuse(self, event: str, what: Any, folder: Any) -> None:
        path = _path(what) if isinstance(what, int) else os.fsdecode(what)
        if not path.startswith("/") and isinstance(folder, int) and folder >= 0:
            path = f"{_path(folder)}/{path}"
        is_free = path.startswith((*self.folders, "/dev/null")) or "__pycache__" in path
        # Other tests on this machine leave marks of ended processes, which any call tidies up.
        is_free |= event == "os.remove" and path.startswith("/run/kvmha/left-behind/")
        if path.startswith(self.watched) or not is_free:
            self.files.append(f"{event} {path}")
            raise PermissionError(f"only looks are allowed: {event} {path}")


def _path(descriptor: int) -> str:
    return str(Path(f"/proc/self/fd/{descriptor}").readlink())


def _answers(watch: Watch, functions: Any, calls: list[Any], document: Any) -> Iterator[Any]:
    import salt.minion  # noqa: PLC0415 - after the hook is there
    from salt.utils.args import parse_input  # noqa: PLC0415

    for name, words in calls:
        arguments = [text.replace("{...}", json.dumps(document)) for text in words]
        record: dict[str, Any] = {"function": name, "words": words}
        vars(watch).update({key: [] for key in _RECORDED})
        watch.is_on = True
        try:
            args, kwargs = salt.minion.load_args_and_kwargs(
                functions[name], parse_input(arguments), {}
            )
            record["answer"] = functions[name](*args, **kwargs)
        except Exception as error:
            record["error"] = f"{type(error).__name__}: {error}"
        watch.is_on = False
        yield record | {key: getattr(watch, key) for key in _RECORDED}


def _record_guard(watch: Watch) -> None:
    """Note what the guard does: its refusals may be caught on their way to the caller."""
    from kvmha.core import read_only  # noqa: PLC0415

    during, refuse = read_only.during, read_only.refuse

    def noting_calls(call: read_only.Call | None) -> Any:
        watch.guarded += [call.function] if call else []
        return during(call)

    def noting_refusals(change: str) -> None:
        watch.refused += [change] if read_only.current() else []
        refuse(change)

    read_only.during, read_only.refuse = noting_calls, noting_refusals


def main() -> None:
    """Do what the module says."""
    asked = json.load(sys.stdin)
    opts = asked["opts"]
    folders = [opts["root_dir"], tempfile.gettempdir(), *asked.get("folders", ())]
    watch = Watch(folders, asked.get("watched", []), asked.get("planted", ""))

    import salt.config  # noqa: PLC0415
    import salt.loader  # noqa: PLC0415

    from kvmha.jobs.salt_adapter import signed_client  # noqa: PLC0415
    from tests.fleet.minions import Minions  # noqa: PLC0415

    Path(opts["root_dir"]).mkdir(exist_ok=True)
    whole = salt.config.minion_config(None) | opts
    minions = Minions(whole)
    signed_client.start = minions.start
    signed_client.sync = lambda _conf_file, ids, **_: watch.synced.extend(ids)
    _record_guard(watch)
    salt.loader.grains = lambda *_, **__: opts["grains"]  # runners ask for them at each call
    load = salt.loader.runner if asked["runners"] else salt.loader.minion_mods
    functions = load(whole, context={})
    list(functions)  # loading starts programs: Salt's own modules ask for theirs
    records, sys.stdout = sys.stdout, sys.stderr  # kvmha.watch prints its events
    for record in _answers(watch, functions, asked["calls"], asked["document"]):
        print(json.dumps(record, default=str), file=records, flush=True)


if __name__ == "__main__":
    main()
