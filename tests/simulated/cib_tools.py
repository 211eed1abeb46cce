"""Pacemaker's own programs, run on a CIB in a file. Each question is asked only once."""

from __future__ import annotations

import functools
import os
import re
import subprocess
import tempfile
from pathlib import Path
from typing import NamedTuple

from lxml import etree

_PARSER = etree.XMLParser(remove_blank_text=True)
# Whatever differs between two runs that mean the same; constraints do not expire here.
_VERSION = {"epoch": "1", "num_updates": "0", "admin_epoch": "0"}
_KEPT = ("have-quorum", "dc-uuid", "crm_feature_set", "validate-with")
_EXPIRY = re.compile(r'(?<= end=")[^"]+')
_LONG_AGO = 1_700_000_000


class Output(NamedTuple):
    """What a program printed, and the CIB that it left."""

    returncode: int
    stdout: str
    stderr: str
    cib: str


@functools.cache
def canonical(xml: str) -> str:
    """Return ``xml`` without layout, version, dates of expiry and times of actions."""
    root = etree.fromstring(_EXPIRY.sub("2999-01-01 00:00:00Z", xml).encode(), _PARSER)
    if root.tag == "cib":
        kept = {name: root.get(name) for name in _KEPT if name in root.attrib}
        root.attrib.clear()
        root.attrib.update(kept | _VERSION)
        _keep_only_the_order(root.xpath("status//lrm_rsc_op[@last-rc-change]"))
    return etree.tostring(root, method="c14n").decode()


def _keep_only_the_order(actions: list[etree._Element]) -> None:
    """Date ``actions`` back, so that the next transition is later than all of them.

    The scheduler orders the actions of two nodes by their second, which ``crm_simulate`` takes
    from the clock. It could not tell where a VM is that has moved there and back within one.
    """
    times = sorted({int(action.get("last-rc-change")) for action in actions})
    for action in actions:
        rank = times.index(int(action.get("last-rc-change")))
        action.set("last-rc-change", str(_LONG_AGO + rank))


@functools.cache
def run(argv: tuple[str, ...], cib: str, stdin: str = "") -> Output:
    """Run ``argv`` with ``cib`` in the place of a cluster; ``{cib}`` in it is that file."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "cib.xml")
        path.write_text(cib)
        done = subprocess.run(
            [word.format(cib=path) for word in argv],
            input=stdin,
            env={"PATH": f"{os.defpath}:/usr/sbin", "LC_ALL": "C", "CIB_file": str(path)},
            capture_output=True,
            text=True,
            check=False,
        )
        return Output(done.returncode, done.stdout, done.stderr, canonical(path.read_text()))


def transition(cib: str) -> Output:
    """Return the scheduler's next actions, and the CIB after them."""
    argv = ("crm_simulate", "--xml-pipe", "--output-as=xml", "--simulate", "--save-output={cib}")
    return run(argv, canonical(cib), canonical(cib))


def monitor(cib: str) -> Output:
    """Return what ``crm_mon`` shows."""
    return run(("crm_mon", "--one-shot", "--inactive", "--output-as=xml"), cib)
