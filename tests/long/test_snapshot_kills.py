"""Each step of creating, deleting and reverting to a snapshot is cut short. Needs no lab.

The real Linux guest writes its journal under a private libvirtd with disk leases. SIGKILL for the
job and for QEMU stands in for a power cut; it cannot show what a disk's own cache would lose.
``pytest -s`` prints a line for each step.
"""

from __future__ import annotations

import itertools
import re
import shutil
import struct
from collections.abc import Callable

import pytest

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.operations.vm.snapshot import on_node as node
from kvmha.stack import vm_power
from kvmha.stack.vms.libvirt import freezes
from lab import linux_guest
from tests.long import job_steps
from tests.support.real import agent_guest
from tests.support.real.snapshot_site import Site, opened

pytestmark = [pytest.mark.timeout(3600), pytest.mark.filterwarnings("ignore:.*fork")]
CUTS = pytest.mark.parametrize("cut", ["job", "job and QEMU"])


@pytest.fixture(scope="module")
def site(example, tmp_path_factory):
    pillar = example("lab")
    pillar["vms"][0] |= {
        "memory": "160MiB",
        "monitor": {"guest_agent": True},
        "disks": [{"file": "disk0.raw", "size": f"{linux_guest.SIZE >> 20}MiB"}],
        "domain": {"os": agent_guest.boot()},
    }
    with opened(pillar, tmp_path_factory.mktemp("k")) as site:
        shutil.copy(linux_guest.image(), site.home / "disk0.raw")
        boot(site)
        yield site


def serial(site: Site) -> str:
    return files.read(site.home / "serial.log") or ""


def acknowledged(site: Site) -> int:
    return int(re.findall(r"(?m)^(\d{10}) \w{8}\n", serial(site))[-1])


def writes_on(site: Site) -> None:
    before = acknowledged(site)
    eventually(lambda: "" if acknowledged(site) > before else "no write", timeout=300, interval=0.2)


def boot(site: Site) -> int:
    """Start the VM from the XML in its folder; return the last write that the guest finds."""
    known, pattern = len(serial(site)), r"(?s)boot kvmha (\d+) \w+\njournal (\w+)\n.*\d{10} \w{8}\n"
    site.start()
    eventually(lambda: "" if re.search(pattern, serial(site)[known:]) else "no boot", timeout=600)
    found, verdict = re.search(pattern, serial(site)[known:]).groups()
    assert verdict == "intact"
    return int(found)


def on_disk(site: Site, most: int) -> int:
    """Return how many of the writes up to ``most`` are in the files that the XML names."""
    journal = site.read(linux_guest.JOURNAL_OFFSET, (most + 1) * linux_guest.SECTOR)
    numbers = (struct.unpack_from("<I", journal, n * linux_guest.SECTOR) for n in range(most + 1))
    return sum(0 < number == place for place, (number,) in enumerate(numbers))


def at_each_step(
    site: Site, cut: str, title: str, job: Callable[[], object], undo: Callable[[], object]
) -> None:
    """``job`` is cut short and repeated; ``undo`` brings back what there was before it."""
    ends = set()
    for number in itertools.count(1):
        writes_on(site)
        if step := job_steps.killed(job, number):
            if not (is_paused := site.guest.is_suspended()):
                writes_on(site)  # a write that a stale XML would lose
            if cut == "job":
                last = acknowledged(site)
                lost = last - on_disk(site, last)
            else:
                site.kill_qemu()
                lost = max(acknowledged(site) - boot(site), 0)
            print(f"\n{title} | {cut} | {number} {step} | paused: {is_paused} | lost: {lost}")
            assert not lost
            job()
        writes_on(site)
        last = acknowledged(site)
        assert on_disk(site, last) == last
        assert not site.catalogue().begun and not site.guest.root().xpath("//mirror")
        ends.add(re.sub(r"\d", "", str(site.files())))
        if not step:
            break
        undo()
    assert len(ends) == 1 and number > 4


def create(site: Site, name: str = "one") -> Callable[[], object]:
    return lambda: node.create(site.here, "web1", name)


def delete(site: Site, name: str = "one") -> Callable[[], object]:
    return lambda: node.delete(site.here, "web1", name)


def test_the_guest_is_quiesced_and_its_pauses_are_reported(site):
    def missing() -> str:
        return freezes.why_not(site.here.vm("web1"), site.guest.root())

    eventually(missing, timeout=300)
    print(f"\n{create(site)().text()}")
    assert site.catalogue().find("one").is_quiesced
    writes_on(site)
    print(delete(site)().text())
    assert site.files() == ["disk0.raw"]


@CUTS
def test_creating_and_then_deleting_the_only_snapshot(site, cut):
    at_each_step(site, cut, "create", create(site), delete(site))
    at_each_step(site, cut, "delete the newest", delete(site), create(site))
    assert site.files() == ["disk0.raw"]


def test_reverting(site, tmp_path, monkeypatch):
    """QEMU is off for most steps, so one cut stands for both. Each begins with the same files."""

    def start_paused(*_: object):
        return site.start(paused=True)

    def revert() -> None:
        node.revert(site.here, "web1", "one")

    create(site)()
    writes_on(site)
    create(site, "later")()
    writes_on(site)
    site.stop()
    last = acknowledged(site)
    shutil.copytree(site.home, tmp_path / "before")
    start_paused()
    monkeypatch.setattr(vm_power, "start", start_paused)
    revert()
    then = on_disk(site, last)
    assert 0 < then < last
    for number in itertools.count(1):
        site.stop()
        shutil.rmtree(site.home)
        shutil.copytree(tmp_path / "before", site.home)
        start_paused()
        if not (step := job_steps.killed(revert, number)):
            break
        if site.guest.root() is not None:
            site.kill_qemu()
        site.blocks.run("create", "--paused", str(site.xml))
        state = {last: "not reverted", then: "reverted"}[on_disk(site, last)]
        print(f"\nrevert | job and QEMU | {number} {step} | {state} | lost: 0")
        revert()
        assert on_disk(site, last) == then and site.guest.root() is not None
        assert not site.catalogue().begun and len(list(site.home.glob("disk0.raw*"))) == 2
    site.stop()
    assert boot(site) == then
    delete(site)()


@CUTS
def test_deleting_an_older_snapshot(site, cut):
    names = (f"s{number}" for number in itertools.count())
    kept = [next(names), next(names)]
    for name in kept:
        create(site, name)()

    def one_more() -> None:
        kept[:] = kept[1], next(names)
        create(site, kept[1])()

    def delete_older() -> None:
        node.delete(site.here, "web1", kept[0])

    at_each_step(site, cut, "delete an older one", delete_older, one_more)
    delete(site, kept[1])()
    assert site.files() == ["disk0.raw"]
