"""``./demo``: from bare nodes to a Linux guest that survives the power loss of its host."""

from __future__ import annotations

import argparse
import json
import signal
import subprocess
import sys
import time
from typing import Any

from kvmha.core import files
from lab import cockpit, control, recipe, saltmaster
from lab.api import Lab, Node
from lab.errors import LabError
from lab.guest_client import Guest
from lab.model import CHECKOUT

PILLAR = CHECKOUT / "pillar/examples/demo.sls"
GUEST_ADDRESS = "192.168.56.201"  # of its VM web1


def main(argv: list[str] | None = None) -> int:
    """Run the demo; return the exit status."""
    args = _parser().parse_args(argv)
    if args.install_only:  # ./demo has done that
        _say("The packages for the lab are installed.")
        return 0
    signal.signal(signal.SIGTERM, _interrupt)
    lab = Lab(args.name, say=_say)
    keep = False
    try:
        _say(f"== Booting three {args.image} nodes, a SAN and a Salt {args.salt} master")
        lab.up(salt=args.salt, image=args.image, mem=args.mem, pillar=PILLAR, kernel=args.kernel)
        report = _story(lab)
        if args.report:
            files.write(args.report, json.dumps(report, indent=2) + "\n")
            _say(f"report: {args.report}")
        keep = args.keep
        if keep:
            _say("== Starting Cockpit on the master")
            _say(cockpit.of_lab(lab.spec).text())
        return 0
    except LabError as error:
        _say(f"error: {error}")
        keep = args.keep
        if lab.is_up():
            _say(f"evidence: {lab.evidence()}")
        return 1
    except KeyboardInterrupt:
        _say("interrupted")
        return 130
    finally:
        _end(lab, keep)


def _story(lab: Lab) -> dict[str, Any]:
    """Deploy, deploy again, cut the power of the guest's host; return the report."""
    _say("== salt-run kvmha.deploy: bare nodes to a validated cluster with a VM")
    first = _deploy(lab)
    _say("== The same again: nothing may change")
    began = time.monotonic()
    second = _deploy(lab)
    seconds = round(time.monotonic() - began, 1)
    changes = second["changes"]
    if changes:
        raise LabError(f"the second run changed {changes} things")
    _say(f"second run: 0 changes in {seconds} s")
    _say("== The host of web1 loses power")
    power_loss = _power_loss(lab)
    return {
        "stages": first["stages"],
        "second_run": {"changes": changes, "seconds": seconds},
        "failover": first["failover"],
        "power_loss": power_loss,
        "versions": first["versions"],
    }


def _power_loss(lab: Lab) -> dict[str, Any]:
    """Reset the guest's host; LabError unless the guest answers from another with all its data."""
    guest = Guest(GUEST_ADDRESS, lab.master.run)
    host = _host_of_guest(lab.nodes[0])
    before = guest.wait()
    lab.kill(host)
    began = time.monotonic()
    _say(f"web1 had acknowledged {before.acknowledged} writes on {host}")
    guest.wait(after=before)
    seconds = round(time.monotonic() - began, 1)
    if losses := guest.losses(before):
        raise LabError(f"web1 answers again, but {', and '.join(losses)}")
    new_host = _host_of_guest(next(node for node in lab.nodes if node.name != host))
    if new_host == host:
        raise LabError(f"web1 waited for {host} instead of starting on another host")
    _say(f"after {seconds} s web1 answers at {GUEST_ADDRESS} from {new_host}, with every write")
    _say(f"its QEMU runs under the AppArmor profile {qemu_profile(lab.node(new_host))}")
    return {"from": host, "to": new_host, "seconds": seconds, "writes": before.acknowledged}


def qemu_profile(node: Node) -> str:
    """Return the AppArmor profile and mode of web1's QEMU on ``node``, or ``unconfined``."""
    return node.run("cat /proc/$(cat /run/libvirt/qemu/web1.pid)/attr/current").stdout.strip()


def _host_of_guest(node: Node) -> str:
    return node.run("crm_resource --resource vm-web1 --locate --quiet").stdout.strip()


def _deploy(lab: Lab) -> dict[str, Any]:
    """Run the main job, its progress on our own error output; return its report."""
    command = ["salt-run", "--out=json", "-l", "quiet", "kvmha.deploy"]
    done = subprocess.run(
        [*control.inside(lab.paths), *command],
        env=saltmaster.environment(lab.spec),
        stdout=subprocess.PIPE,
        check=False,
    )
    if done.returncode:
        raise LabError(f"the deployment failed (exit status {done.returncode})", "see above")
    report = json.loads(done.stdout)
    if not isinstance(report, dict):  # Salt's own words, with exit status 0
        raise LabError(f"the deployment did not begin: {report}", "see the master's log")
    return report


def _end(lab: Lab, keep: bool) -> None:
    if keep and lab.is_up():
        _say(
            f"\nThe lab is up. Enter it:\n"
            f"  python3 -m lab ssh --name {lab.name} ha-host1\n"
            f"  python3 -m lab run --name {lab.name} ha-host1 crm_mon -1\n"
            f"  python3 -m lab guest --name {lab.name} {GUEST_ADDRESS}\n"
            f"  python3 -m lab page --name {lab.name}\n"
            f"  python3 -m lab down --name {lab.name}"
        )
        return
    _say("== Taking the lab down")
    lab.down()


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="demo", description=__doc__)
    parser.add_argument("--report", metavar="FILE", help="write the figures as JSON")
    parser.add_argument("--install-only", action="store_true", help="install packages, and exit")
    parser.add_argument("--keep", action="store_true", help="leave the lab up, with its page")
    parser.add_argument("--salt", choices=("3006", "3008"), default="3008")
    parser.add_argument("--image", choices=("bare", "prepared"), default="bare")
    parser.add_argument(
        "--kernel", choices=recipe.KERNELS, default="packaged", help="drills need a compiled one"
    )
    parser.add_argument("--mem", default="1024M", help="memory of a node")
    parser.add_argument("--name", default="demo", help="name of the lab")
    return parser


def _say(line: str) -> None:
    print(line, flush=True)


def _interrupt(*_: object) -> None:
    raise KeyboardInterrupt


if __name__ == "__main__":
    sys.exit(main())
