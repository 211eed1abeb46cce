"""``python -m benchmarks`` with the name of a benchmark; ``--help`` lists them."""

from __future__ import annotations

import argparse
import json
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "_utils"))

from benchmarks import (
    adopt,
    agent,
    backup,
    bootstrap,
    cib,
    commands,
    failover,
    hundred,
    lab,
    lists,
    migration,
    nas,
    page,
    peers,
    release,
    report,
    snapshot,
    verbs,
    vms,
)
from kvmha.core import files
from kvmha.core.errors import KvmhaError
from lab.errors import LabError


def main() -> int:
    """Measure, print the tables; return the exit code."""
    args = _parse_arguments()
    if os.geteuid() != 0:
        print("error: this needs root: it makes namespaces", file=sys.stderr)
        return 2
    # A terminated run ends as Ctrl-C does; a shell's background ignores even that.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    known = {"agent": _agent, "cib": _cib, "vms": _vms, "lab": _lab, "bootstrap": _bootstrap}
    known |= {"backup": _backup, "commands": _commands, "nas": _nas, "snapshot": _snapshot}
    known |= {"adopt": _adopt, "hundred": _hundred, "release": _release, "migration": _migration}
    known |= {"failover": _failover, "verbs": _verbs, "page": _page, "lists": _lists}
    return known[args.command](args)


def _adopt(args: argparse.Namespace) -> int:
    results = adopt.Measured()
    return _measured(
        args, results, lambda: adopt.measure(results, args.data, args.runs, _say), adopt.text
    )


def _failover(args: argparse.Namespace) -> int:
    results = failover.Measured()
    return _measured(
        args, results, lambda: failover.measure(results, args.runs, _say), failover.text
    )


def _lists(args: argparse.Namespace) -> int:
    results = lists.Measured()
    return _measured(
        args, results, lambda: lists.measure(results, args.backups, args.runs, _say), lists.text
    )


def _migration(args: argparse.Namespace) -> int:
    results = migration.Measured()
    return _measured(
        args,
        results,
        lambda: migration.measure(results, args.data, args.runs, _say),
        migration.text,
    )


def _snapshot(args: argparse.Namespace) -> int:
    results = snapshot.Measured()
    return _measured(
        args, results, lambda: snapshot.measure(results, args.data, args.runs, _say), snapshot.text
    )


def _agent(args: argparse.Namespace) -> int:
    results = agent.Measured()
    return _measured(args, results, lambda: agent.measure(results, args.runs, _say), agent.text)


def _commands(args: argparse.Namespace) -> int:
    results = commands.Measured()
    return _measured(
        args, results, lambda: commands.measure(results, args.runs, _say), commands.text
    )


def _release(args: argparse.Namespace) -> int:
    results = release.Measured(args.commit, args.vms)
    return _measured(args, results, lambda: release.measure(results, args.runs, _say), release.text)


def _hundred(args: argparse.Namespace) -> int:
    results = hundred.Measured(args.vms)
    return _measured(args, results, lambda: hundred.measure(results, args.runs, _say), hundred.text)


def _verbs(args: argparse.Namespace) -> int:
    results = verbs.Measured(args.vms)
    return _measured(args, results, lambda: verbs.measure(results, args.runs, _say), verbs.text)


def _page(args: argparse.Namespace) -> int:
    results = page.Measured()
    return _measured(
        args, results, lambda: page.measure(results, args.sizes, args.runs, _say), page.text
    )


def _backup(args: argparse.Namespace) -> int:
    results = backup.Measured()
    return _measured(
        args, results, lambda: backup.measure(results, args.sizes, args.runs, _say), backup.text
    )


def _nas(args: argparse.Namespace) -> int:
    results = nas.Measured()
    return _measured(
        args, results, lambda: nas.measure(results, args.sizes, args.megabits, _say), nas.text
    )


def _cib(args: argparse.Namespace) -> int:
    missing = peers.lacking(args.peers)
    if missing:
        print(f"error: these packages are missing: {', '.join(missing)}", file=sys.stderr)
        command = f"apt-get install --yes --no-install-recommends {' '.join(missing)}"
        print(f"hint: {command}", file=sys.stderr)
        return 2
    options = cib.Options(args.peers, args.sizes, args.workload, args.runs, args.sample)
    results = cib.Measured(options)
    return _measured(args, results, lambda: cib.measure(results, _say), report.text)


def _vms(args: argparse.Namespace) -> int:
    results = vms.Measured()
    return _measured(
        args, results, lambda: vms.measure(results, args.sizes, args.runs, _say), vms.text
    )


def _lab(args: argparse.Namespace) -> int:
    results = lab.Measured()
    if name := args.new_vm_in:
        return _measured(
            args, results, lambda: lab.measure_new_vm(results, name, args.runs, _say), lab.text
        )
    return _measured(args, results, lambda: lab.measure(results, args.runs, _say), lab.text)


def _bootstrap(args: argparse.Namespace) -> int:
    results = bootstrap.Measured()
    return _measured(
        args, results, lambda: bootstrap.measure(results, args.runs, _say), bootstrap.text
    )


def _measured(
    args: argparse.Namespace, results: Any, measure: Callable[[], None], text: Callable[[Any], str]
) -> int:
    """Measure, and show what there is even when it was interrupted."""
    try:
        measure()
        code = 0
    except KeyboardInterrupt:
        code = 130
    except (KvmhaError, LabError) as error:
        print(f"error: {error}", file=sys.stderr)
        code = 1
    print(text(results))
    if args.json:
        files.write(args.json, json.dumps(results.to_dict(), indent=1) + "\n")
    return code


def _say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    names = parser.add_subparsers(dest="command", required=True)
    cib_parser = names.add_parser(
        "cib", help="apply configurations of Pacemaker, beside other tools"
    )
    cib_parser.add_argument("--peers", type=_split, default=("crmsh", "pcs"), metavar="crmsh,pcs",
                            help="tools to compare with; '' for none")  # fmt: skip
    cib_parser.add_argument("--sizes", type=_numbers, default=(10, 100, 200, 500, 2000),
                            help="primitives, each with two constraints; '' for none")  # fmt: skip
    cib_parser.add_argument("--workload", type=_split, default=("peers115",), metavar="peers115",
                            help="named workloads; '' for none")  # fmt: skip
    cib_parser.add_argument("--runs", type=int, default=3, help="runs of which the median is taken")
    sample_help = "objects to measure where a tool takes a command for each"
    cib_parser.add_argument("--sample", type=int, default=20, help=sample_help)
    lab_parser = names.add_parser("lab", help="failover and provisioning on a cluster in the lab")
    lab_parser.add_argument("--runs", type=int, default=5, help="runs of which the median is taken")
    lab_parser.add_argument("--new-vm-in", metavar="LAB", help="only add VMs to this deployed lab")
    vms_parser = names.add_parser("vms", help="plan a cluster with many VMs")
    vms_parser.add_argument("--runs", type=int, default=5, help="runs for the median")
    vms_parser.add_argument(
        "--sizes", type=_numbers, default=(30, 300, 3000), help="numbers of VMs"
    )
    backup_parser = names.add_parser("backup", help="back up a VM, beside other tools")
    backup_parser.add_argument("--sizes", type=_numbers, default=(512, 4096), help="MiB of data")
    backup_parser.add_argument("--runs", type=int, default=3, help="runs for the median")
    nas_parser = names.add_parser("nas", help="backup and restore on NFS, beside qemu-img")
    nas_parser.add_argument("--sizes", type=_numbers, default=(96, 384), help="MiB of data, to 384")
    nas_parser.add_argument("--megabits", type=int, default=200, help="speed of the NAS's link")
    adopt_parser = names.add_parser("adopt", help="the copy of a local disk, beside virsh")
    adopt_parser.add_argument("--data", type=int, default=8192, help="MiB on the disk")
    adopt_parser.add_argument("--runs", type=int, default=3, help="runs for the median")
    migration_parser = names.add_parser("migration", help="a live migration, beside a plain one")
    migration_parser.add_argument("--data", type=int, default=1024, help="MiB in the guest")
    migration_parser.add_argument("--runs", type=int, default=3, help="runs for the median")
    snapshot_parser = names.add_parser("snapshot", help="the guest's pauses for a snapshot")
    snapshot_parser.add_argument("--data", type=int, default=1024, help="MiB on the large disk")
    snapshot_parser.add_argument("--runs", type=int, default=3, help="runs for the longest pause")
    page_parser = names.add_parser("page", help="the page's first picture, beside Cockpit's own")
    page_parser.add_argument("--sizes", type=_numbers, default=(3, 300), help="numbers of VMs")
    page_parser.add_argument("--runs", type=int, default=5, help="runs for the median")
    lists_parser = names.add_parser("lists", help="a full history and many backups, on a node")
    lists_parser.add_argument("--backups", type=int, default=5000, help="among 100 VMs")
    lists_parser.add_argument("--runs", type=int, default=5, help="runs for the median")
    for name, text in (
        ("failover", "the fast failover, beside SBD"),
        ("bootstrap", "build a cluster, beside crmsh"),
        ("agent", "the VM's resource agent, beside virsh"),
        ("commands", "the daily commands for a VM, beside Pacemaker alone"),
    ):
        plain = names.add_parser(name, help=text)
        plain.add_argument("--runs", type=int, default=5, help="runs for the median")
    earlier = names.add_parser("release", help="each command, beside an earlier release")
    earlier.add_argument("commit", help="the release's commit, such as 18b8da03")
    earlier.add_argument("--vms", type=int, default=3, help="number of running VMs")
    earlier.add_argument("--runs", type=int, default=3, help="runs for the median")
    for name, text in (
        ("hundred", "commands and a failover among many VMs"),
        ("verbs", "create, change, status and plan in pings, among few VMs and many"),
    ):
        many = names.add_parser(name, help=text)
        many.add_argument("--vms", type=int, default=100, help="number of running VMs")
        many.add_argument("--runs", type=int, default=5, help="runs for the median")
    for command in names.choices.values():
        command.add_argument("--json", type=Path, metavar="FILE", help="write all figures there")
    return _checked(parser, parser.parse_args())


def _checked(parser: argparse.ArgumentParser, args: argparse.Namespace) -> argparse.Namespace:
    if args.command != "cib":
        return args
    for name, known in ((args.peers, tuple(peers.PACKAGES)), (args.workload, ("peers115",))):
        if unknown := set(name) - set(known):
            parser.error(f"unknown: {', '.join(unknown)}; known are {', '.join(known)}")
    return args


def _split(text: str) -> tuple[str, ...]:
    return tuple(item.strip() for item in text.split(",") if item.strip())


def _numbers(text: str) -> tuple[int, ...]:
    return tuple(sorted({int(item) for item in _split(text)}))


if __name__ == "__main__":
    sys.exit(main())
