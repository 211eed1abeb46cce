"""``kvmha console`` without Salt: the master's side calls the host's step in the same process.

Usage: program.py VM serial|-|PORT, or VM ssh OPTION... to use the key for something else.
The environment may name the migration user (LOGIN), the CALLER, and the key's life in SECONDS.
"""

from __future__ import annotations

import os
import pwd
import subprocess
import sys
from dataclasses import replace

import yaml

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.vm.console import on_node_access, session, vnc_port
from kvmha.operations.vm.console.link import Key, Link, Unavailable, new_key, ssh_words
from kvmha.operations.vm.console.on_node_access import SCREEN, SERIAL, Access
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load


def admit(vm: str, kind: str, key: Key) -> Access:
    with open("/run/site/pillar.yaml") as stream:  # noqa: PTH123
        document = yaml.safe_load(stream)
    if user := os.environ.get("LOGIN"):
        document.setdefault("libvirt", {}).setdefault("migration", {})["user"] = user
    on_node_access.SECONDS = int(os.environ.get("SECONDS", on_node_access.SECONDS))
    minion = Minion(opts={"master_uri": "tcp://127.0.0.1:4506"})
    cluster = load(document)
    cluster = replace(cluster, vms=(replace(cluster.vms[0], name=vm),))
    here = NodeContext(Runner(), cluster, "ha-host1", minion=minion)
    if not (access := on_node_access.admit(here, vm, kind, key.public)):
        raise Unavailable(f"{vm} is not running")
    return replace(access, host_keys=(key.public,)) if "OTHER_HOST" in os.environ else access


def main(vm: str, mode: str, *options: str) -> int:
    def connect() -> Link:
        with new_key() as key:
            return Link(vm, "ha-host1", key, admit(vm, SERIAL if mode == SERIAL else SCREEN, key))

    try:
        if mode == "ssh":
            with new_key() as key:
                argv = [*ssh_words(key, admit(vm, SCREEN, key)), "-oLogLevel=INFO", *options]
                argv.remove("-oLogLevel=ERROR")
                return subprocess.run(argv, check=False).returncode
        if mode == SERIAL:
            session.serial(connect)
        elif mode == "-":
            session.screen(connect)
        else:
            vnc_port.serve(connect, int(mode), pwd.getpwnam(os.environ["CALLER"]))
    except KvmhaError as error:
        print(error, file=sys.stderr)
        return os.EX_TEMPFAIL if isinstance(error, Unavailable) else 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
