"""A piece of the long tests, and the labs that its tests share."""

from __future__ import annotations

import json
import os
import re
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from kvmha.core import files
from lab.api import Lab
from lab.array import Array
from lab.nas import Nas
from tests.cluster import uplinks
from tests.cluster.namespace_lab import NamespaceLab
from tests.cluster.story import Story

SALT = "3008"
_LABEL = "site.txt"  # in the folder of a lab that is ready for its tests


@dataclass(frozen=True)
class Site:
    """A lab with its pillar; most fields are arguments of ``Lab.up``.

    deployed: False leaves the first deployment to the tests. binding: the nodes get
    libvirt-python, so kvmha does not call virsh. booted: False leaves even the boot to the tests.
    uplinks: the nodes get the network of ``tests.cluster.uplinks``. nas: the protocol by which
    each node mounts ``lab.nas``. array: the LUNs of ``lab.array``. namespaces: the lab is a
    ``NamespaceLab``. becomes: the release with which the tests reinstall the nodes. installed: the
    plugin gives the master of an undeployed lab kvmha from ``wheel`` or ``git``, instead of this
    checkout.
    """

    pillar: dict[str, Any] | Path
    nodes: int = 3
    release: str = "trixie"
    image: str = "prepared"
    kernel: str = "packaged"
    mem: str = "1024M"
    bmc: bool = False
    iscsi: bool = False
    binding: bool = False
    uplinks: bool = False
    nas: Sequence[str] = ()
    array: Sequence[str] = ()
    deployed: bool = True
    booted: bool = True
    namespaces: bool = False
    becomes: str = ""
    installed: str = ""

    def fits_kept_lab(self) -> bool:
        """Return False if ``KVMHA_LAB`` names a running lab that was not built as this site."""
        kept = os.environ.get("KVMHA_LAB")
        if not (kept and self.booted and Lab(kept).is_up()):
            return True
        label = Lab(kept).paths.root / _LABEL
        return label.exists() and label.read_text(encoding="utf-8") == self._label()

    def _label(self) -> str:
        return re.sub(r"'hour': \d+", "", repr(self))  # the hour of backups follows the clock

    @contextmanager
    def opened(self, name: str) -> Iterator[Story]:
        """Yield the cluster. A lab that ``KVMHA_LAB`` names is taken as it is, and stays up."""
        if not self.booted:
            yield Story(Lab())
            return
        kept = os.environ.get("KVMHA_LAB")
        story = Story((NamespaceLab if self.namespaces else Lab)(kept or name))
        with ExitStack() as stack:
            if not (kept and story.lab.is_up()):
                self._boot(story.lab, stays=bool(kept))
                if not kept:
                    stack.enter_context(story.lab)
                self._prepare(story)
                files.write(story.lab.paths.root / _LABEL, self._label())
            yield story

    def _boot(self, lab: Lab, *, stays: bool) -> None:
        if isinstance(lab, NamespaceLab):
            assert isinstance(self.pillar, dict)
            lab.boot(self.pillar, self.nodes, self.release, SALT, stays)
            return
        with tempfile.TemporaryDirectory() as folder:
            pillar = self.pillar
            if not isinstance(pillar, Path):
                pillar = Path(folder, "kvmha.sls")
                pillar.write_text(json.dumps(self.pillar), encoding="utf-8")  # JSON is YAML
            lab.up(
                self.nodes, SALT, self.image, self.mem, pillar=pillar, release=self.release,
                kernel=self.kernel, bmc=self.bmc, iscsi=self.iscsi, stays=stays,
                nas=bool(self.nas or self.array),
            )  # fmt: skip

    def _prepare(self, story: Story) -> None:
        for node in story.nodes if self.uplinks else ():
            uplinks.set_up(node)
        if self.nas:
            Nas(story.lab).set_up(self.nas)
        if self.array:
            Array(story.lab).export(self.array)
        if self.binding:
            for node in story.nodes:
                node.run("apt-get update -qq && apt-get install -y -qq python3-libvirt && sync")
        has_binding = story.succeeds("ha-host1", "/opt/salt/bin/python -c 'import libvirt'")
        assert has_binding == self.binding, "see python3-libvirt in lab/recipe.py"
        if self.deployed:
            story.deploy()


class Part(NamedTuple):
    """Tests that share one lab; the fields are those of ``Piece``."""

    tests: Mapping[str, Sequence[str]]
    site: Site | None


@dataclass(frozen=True)
class Piece:
    """Tests that one run of pytest takes, file by file in the order of ``tests``.

    tests: for a path below ``tests/``, parts of the names of its tests; without any, those that no
    piece names. options: for pytest. chroot: the Debian on which pytest runs, if not this one.
    then: further tests, each part in a new lab.
    """

    name: str
    subject: str
    tests: Mapping[str, Sequence[str]]
    site: Site | None = None
    options: Sequence[str] = ()
    chroot: str = ""
    venv: str = ".venv"
    then: Sequence[Part] = ()

    @property
    def parts(self) -> Sequence[Part]:
        """All tests with their labs, in order."""
        return (Part(self.tests, self.site), *self.then)

    @property
    def arguments(self) -> list[str]:
        """The arguments with which pytest runs this piece."""
        paths = dict.fromkeys(f"tests/{path}" for part in self.parts for path in part.tests)
        return [f"--piece={self.name}", *self.options, *paths]

    def takes(self, test: str, pieces: Sequence[Piece]) -> bool:
        """Return True if the test with the node ID ``test`` is in this one of ``pieces``."""
        return bool(self.parts_with(test, pieces))

    def parts_with(self, test: str, pieces: Sequence[Piece]) -> list[Part]:
        """Return the parts that have ``test``. More than one is a mistake in the catalog."""
        return [part for part in self.parts if _has(part, test, pieces)]


def _has(part: Part, test: str, pieces: Sequence[Piece]) -> bool:
    file, _, name = test.removeprefix("tests/").partition("::")
    path = next((path for path in part.tests if file.startswith(path)), None)
    if path is None:
        return False
    if part.tests[path]:
        return any(word in name for word in part.tests[path])
    named = (word for piece in pieces for it in piece.parts for word in it.tests.get(path, ()))
    return not any(word in name for word in named)
