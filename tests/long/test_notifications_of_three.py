"""The watchers of three real Pacemakers, in namespaces of their own. Needs no lab.

With KVMHA_RECORD=FOLDER, what the first host that is on sees is written there: that is where
tests/cases/notifications comes from.
"""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.wait import eventually, pause
from kvmha.model.notifications import Mail, Notifications
from kvmha.stack.notifications import desired
from kvmha.stack.notifications.look import Look
from kvmha.stack.pillar import load_part
from kvmha.stack.resources.agents import storage_watch, virtual_domain
from kvmha.unattended.watcher import watcher
from tests.conftest import ROOT
from tests.support import receivers
from tests.support.real.cluster_of_three import BRIDGE, HOSTS, Three, cib_with

pytestmark = pytest.mark.timeout(1500)


def _cib() -> str:
    monitored = {"ops": [{"name": "monitor", "interval": "4s", "timeout": "60s"}]}
    watch = {"id": "storage-watch", "agent": storage_watch.AGENT, **monitored}
    watch["params"] = {"disks": "fs-vmstore=/run/disk", "timeout": "0"}
    vms = [{"id": f"vm-{vm}", "agent": virtual_domain.AGENT, **monitored} for vm in ("db1", "web1")]
    clone = {"id": "watch", "kind": "clone", "members": [watch]}
    return cib_with(load_part({"cib": {"resources": [clone, *vms]}}).cib)


class Watched(Three):
    """The hosts with their watchers, and the servers that these send to."""

    def __init__(self, stack: contextlib.ExitStack, folder: Path) -> None:
        super().__init__(stack, folder, _cib())
        self.servers = stack.enter_context(receivers.started(folder, BRIDGE, self.switch))
        self.folder, self.heard = folder, 0

    def boot(self, name: str) -> None:
        """Start a host with its watcher, which keeps only the files of its disk."""
        root = self.folder / name
        mail = Mail(
            server=BRIDGE, port=self.servers.smtp, starttls=False, sender="k@x", to=("a@x",)
        )
        notifications = Notifications(mail=mail, webhook="secret:hook")
        settings = desired.Settings("alpha", name, notifications, {"secret:hook": self.servers.url})
        text = desired.files(settings)[desired.SETTINGS]
        files.write(files.below(root, desired.SETTINGS), text)
        files.remove(files.below(root, watcher.MEMORY))
        files.write(files.below(root, watcher.BOOT_ID), str(time.time()))
        super().boot(
            name,
            f"mkdir -p {root}/var; ln -sfT /var/log {root}/var/log; "
            f"ln -s /dev/zero /run/disk; {sys.executable} -m {watcher.__name__} {root} &",
            STORAGE_WATCH=storage_watch.SCRIPT.replace(" iflag=direct", ""),
            PYTHONPATH=str(ROOT / "_utils"),
        )

    def look(self):
        """Return what the first host that is on sees."""
        return Look.of(time.time(), *watcher.observe(self.on()))

    def until(self, holds) -> None:
        """Wait until ``holds`` for a look."""
        eventually(lambda: "" if holds(it := self.look()) else f"{it}", timeout=300)

    def news(self, count: int, record: str = "") -> list[str]:
        """Return the new messages, three looks after there are ``count`` of them."""

        def missing() -> str:
            got = self.servers.got("mail")[self.heard :]
            return "" if len(got) >= count else f"only {got} with {self.look()}"

        eventually(missing, timeout=200)
        pause(15)
        self.record(record)
        mails, posts = (
            [item["sentence"] for item in self.servers.got(by)[self.heard :]]
            for by in ("mail", "webhook")
        )
        assert mails == posts
        self.heard += len(mails)
        return mails

    def record(self, name: str) -> None:
        """Keep what the first host sees as a case."""
        if name and (folder := os.environ.get("KVMHA_RECORD")):
            files.write(f"{folder}/{name}.xml", self.run("crm_mon -1 --inactive --output-as=xml"))


@pytest.fixture
def three(tmp_path: Path) -> Iterator[Watched]:
    with contextlib.ExitStack() as stack:
        cluster = Watched(stack, tmp_path)
        for name in HOSTS:
            cluster.boot(name)
        cluster.until(lambda look: len(look.online) == 3 and len(look.running) == 2)
        yield cluster


def test_each_event_is_sent_once_and_planned_work_is_none(three: Watched) -> None:
    dc = three.look().dc
    first, second = sorted(HOSTS.keys() - {dc})
    three.run(f"crm_resource -r vm-db1 --ban --node {first}; crm_resource -r vm-web1 -B -N {first}")
    three.run(f"crm_attribute -N {second} -n standby -v on")
    three.until(lambda look: list(look.running.values()) == [dc, dc])
    three.run(f"crm_attribute -N {second} -n standby -D; crm_resource -r vm-db1 --clear")
    three.run("crm_resource -r vm-web1 --clear")
    assert three.news(0, "healthy") == []

    three.vm("web1").crash()
    failed, back = three.news(2, "vm_failed")
    failed = failed.replace("Not running", "not running")  # as Pacemaker 3 writes it
    assert failed == f"A VM has failed: web1 on {dc} (monitor: not running)."
    assert back == f"VM web1 runs again on {dc}."

    three.run("rm /run/disk", dc)
    assert three.news(1) == [f"Storage fs-vmstore is unreachable from {dc}."]
    assert three.servers.got("webhook")[-1]["node"] == first
    three.run("ln -s /dev/zero /run/disk", dc)
    assert three.news(1) == ["No host that is online reports fs-vmstore as unreachable any more."]

    three.break_fencing()
    three.power_off(dc)
    (unfenced,) = three.news(1, "fencing_failed")
    assert unfenced.startswith(f"Host {dc} could not be fenced")
    three.mend_fencing()
    three.run(f"stonith_admin --reboot {dc}; stonith_admin --reboot {dc}")
    fenced, failover = three.news(2, "failed_over")
    places = three.look().running
    assert fenced.startswith(f"Host {dc} was fenced by ")
    moved = f"db1 on {places['db1']}, web1 on {places['web1']}"
    assert failover == f"Failover from {dc}: restarted {moved}."

    three.boot(dc)
    three.until(lambda look: len(look.online) == 3)
    assert three.news(0, "host_back") == []

    three.power_off(dc)
    three.power_off(first)
    assert three.news(1, "no_quorum") == [
        f"Quorum is lost on {second} without {', '.join(sorted([dc, first]))}."
    ]

    three.power_off(second)
    for name in HOSTS:
        three.boot(name)
    news = " ".join(three.news(3))
    for words in ("All hosts went down", f"{second} has quorum again", "back after the blackout"):
        assert news.count(words) == 1, news
