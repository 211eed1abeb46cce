"""The command line: one verb, one thing done, and how long it took."""

from __future__ import annotations

import argparse
import os
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from lab import chroot, cockpit, control, recipe, saltmaster, shell
from lab.api import Lab
from lab.build import build
from lab.errors import LabError, NotUp
from lab.guest_client import Guest

EXAMPLES = """examples:
  python -m lab up                                  three nodes with the cluster packages
  python -m lab up --image bare --salt 3008         nothing but a minion; packages over HTTP
  python -m lab run master salt '*' test.ping
  python -m lab run ha-host1 crm_mon -1
  python -m lab kill ha-host2                       power loss; it boots again
  python -m lab down
"""


def _say(line: str) -> None:
    print(line, flush=True)


def _up(lab: Lab, args: argparse.Namespace) -> int:
    # SIGINT too: a shell's background jobs begin with it ignored.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    extras = {"bmc": args.bmc, "iscsi": args.iscsi}
    lab.up(
        args.nodes, args.salt, args.image, args.mem, args.pillar, release=args.release, **extras
    )  # fmt: skip
    return 0


def _build(_: Lab, args: argparse.Namespace) -> int:
    for kind in args.image or recipe.IMAGES:
        build(kind, args.release, args.salt, recipe.default_kernel(), print)
    return 0


def _down(lab: Lab, args: argparse.Namespace) -> int:
    for name in control.names() if args.all else [lab.name]:
        Lab(name).down()
    control.remove_leftovers()
    return 0


def _status(lab: Lab, _: argparse.Namespace) -> int:
    for name in control.remove_leftovers():
        _say(f"removed the remains of lab '{name}', which had stopped")
    up = control.names()
    if lab.name not in up:
        others = f"; up: {', '.join(up)}" if up else ""
        _say(f"lab '{lab.name}' is not up{others}")
        return 3
    spec, status = lab.spec, lab.status()
    master = "runs" if status["master"] else "has ended"
    salt = recipe.SALT_VERSIONS[spec.salt]
    _say(f"lab '{lab.name}': {spec.release}, {spec.kind}, Salt {salt}, master {master}")
    for node in status["nodes"]:
        answers = "answers ssh" if lab.ask("answers", node=node["name"]) else "does not answer"
        failed = f", failed disks: {' '.join(node['failed_disks'])}" if node["failed_disks"] else ""
        power = node["power"]
        if power == "off" and node["wanted"]:
            power = "in its firmware"
        _say(f"  {node['name']}: {power}, {answers}, boots: {node['boots']}{failed}")
    for first, second in status["cuts"]:
        _say(f"  cut between ha-host{first} and ha-host{second}")
    return 0


def _run(lab: Lab, args: argparse.Namespace) -> int:
    """Replace this process by the command: status, signals and terminal pass through."""
    if not args.command:
        raise LabError("no command was given", "python -m lab run NODE COMMAND...")
    line = args.command[0] if len(args.command) == 1 else shell.as_line(args.command)
    if args.node == "master":
        argv = [*control.inside(lab.paths), "sh", "-c", line]
        os.execvpe(argv[0], argv, saltmaster.environment(lab.spec))
    argv = [*lab.ssh_words(args.node), line]
    os.execvp(argv[0], argv)


def _chroot(_: Lab, args: argparse.Namespace) -> int:
    argv = [*chroot.words(args.release), *(args.command or ["bash"])]
    return os.execvp(argv[0], argv)


def _ssh(lab: Lab, args: argparse.Namespace) -> int:
    if args.node == "master":
        argv = [*control.inside(lab.paths), os.environ.get("SHELL", "/bin/sh")]
        os.execvpe(argv[0], argv, saltmaster.environment(lab.spec))
    argv = lab.ssh_words(args.node)
    return os.execvp(argv[0], argv)


def _kill(lab: Lab, args: argparse.Namespace) -> int:
    if args.node == "master":
        lab.master.kill()
        if args.wait:
            lab.wait_minions()
        return 0
    lab.kill(args.node)
    if args.wait:
        lab.node(args.node).wait()
    return 0


def _evidence(lab: Lab, args: argparse.Namespace) -> int:
    _say(str(lab.evidence(args.folder)))
    return 0


def _guest(lab: Lab, args: argparse.Namespace) -> int:
    lab.status()  # fails at once if the lab is not up
    status = Guest(args.address, lab.master.run).wait(timeout=120)
    _say(f"at boot: {status.found} writes, journal {status.journal}")
    _say(f"now: {status.acknowledged} writes acknowledged")
    return 0


def _page(lab: Lab, args: argparse.Namespace) -> int:
    _say(cockpit.of_lab(lab.spec, args.port).text())
    return 0


def _simple(verb: str, *names: str) -> Callable[[Lab, argparse.Namespace], int]:
    def do(lab: Lab, args: argparse.Namespace) -> int:
        getattr(lab, verb)(*(getattr(args, name) for name in names))
        return 0

    return do


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        "python -m lab", description="Run a test cluster on this machine.", epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )  # fmt: skip
    verbs = parser.add_subparsers(metavar="VERB", required=True)

    def verb(name: str, do: Callable[..., int], text: str, *places: str) -> argparse.ArgumentParser:
        sub = verbs.add_parser(name, help=text, description=text)
        sub.add_argument(
            "--name", default=os.environ.get("KVMHA_LAB", "lab"), help="name of the lab"
        )
        for place in places:
            sub.add_argument(place, metavar=place.upper())
        sub.set_defaults(do=do, verb=name)
        return sub

    up = verb("up", _up, "boot the lab and wait until every minion answers")
    up.add_argument("--nodes", type=int, default=3)
    up.add_argument("--salt", choices=sorted(recipe.SALT_VERSIONS), default="3006")
    up.add_argument("--image", choices=recipe.IMAGES, default="prepared")
    up.add_argument("--release", choices=recipe.RELEASES, default=recipe.default_release(),
                    help="operating system of the nodes")  # fmt: skip
    up.add_argument("--mem", default="1024M", help="memory of each node")
    up.add_argument("--pillar", type=Path, help="default: pillar/examples/lab.sls")
    up.add_argument("--bmc", action="store_true", help="add a BMC (IPMI) to each node")
    up.add_argument("--iscsi", action="store_true", help="with an iSCSI target (CHAP, two portals)")
    builds = verb("build", _build, "build the kernel and the disk images, unless they are cached")
    builds.add_argument("--image", choices=recipe.IMAGES, action="append", help="default: all")
    builds.add_argument("--salt", choices=sorted(recipe.SALT_VERSIONS), default="3006")
    builds.add_argument("--release", choices=recipe.RELEASES, default=recipe.default_release())
    down = verb("down", _down, "stop the lab and delete its disks")
    down.add_argument("--all", action="store_true", help="every lab of this machine")
    verb("status", _status, "show nodes, cuts and failed disks")
    run = verb("run", _run, "run a command on a node, or on 'master'", "node")
    run.add_argument("command", nargs=argparse.REMAINDER)
    verb("ssh", _ssh, "open a shell on a node, or on 'master'", "node")
    other = verb("chroot", _chroot, "run a command on another Debian, in this checkout", "release")
    other.add_argument("command", nargs=argparse.REMAINDER)
    kill = verb("kill", _kill, "reset a node, or crash and restart 'master'", "node")
    kill.add_argument("--wait", action="store_true", help="wait until it responds again")
    for name, text in {
        "off": "power off, and stay off",
        "on": "power on, and wait for ssh",
        "freeze": "pause a node",
        "thaw": "resume a paused node",
        "reinstall": "replace a node by a new machine of the same name",
    }.items():
        verb(name, _simple(name, "node"), text, "node")
    verb("cut", _simple("cut", "one", "two"), "drop traffic between two nodes", "one", "two")
    verb("heal", _simple("heal"), "restore all network connections")
    disks = ", ".join(recipe.SHARED_DISKS)
    verb("disk-fail", _simple("disk_fail", "node", "disk"),
         f"I/O errors on a shared disk ({disks})", "node", "disk")  # fmt: skip
    verb("disk-hang", _simple("disk_hang", "node", "disk"),
         "I/O on a shared disk waits, without an error", "node", "disk")  # fmt: skip
    verb("disk-heal", _simple("disk_heal", "node", "disk"), "restore a shared disk", "node", "disk")
    verb("guest", _guest, "ask a Linux guest about its journal, over the network", "address")
    page = verb("page", _page, "start Cockpit on the master, and print address and login")
    page.add_argument("--port", type=int, default=0, help="on 127.0.0.1; default: a free one")
    evidence = verb("evidence", _evidence, "collect journals, cluster state and logs")
    evidence.add_argument("folder", nargs="?", type=Path)
    return parser


def _of_another(verb: str) -> str:
    """Return how to say ``verb`` to a lab that is up, empty without any."""
    up = [name for name in control.names() if Lab(name).is_up()]
    return f"{', '.join(up)} is: python -m lab {verb} --name {up[0]} ..." if up else ""


def main() -> int:
    """Do what the command line says; return the exit status."""
    args = _parser().parse_args()
    start = time.monotonic()
    try:
        status = int(args.do(Lab(args.name, say=_say), args))
    except LabError as error:
        if isinstance(error, NotUp):
            error.hint = _of_another(args.verb) or error.hint
        print(f"lab {args.verb}: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print(f"lab {args.verb}: interrupted", file=sys.stderr)
        return 130
    if args.verb not in ("up", "status", "ssh", "page"):
        _say(f"{args.verb}: {time.monotonic() - start:.1f} s")
    return status


if __name__ == "__main__":
    sys.exit(main())
