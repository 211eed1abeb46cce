"""The page of a cluster as it is now, from the cases in tests/cases/status."""

from __future__ import annotations

from dataclasses import replace

import lxml.html
import pytest

from kvmha.observing.facts.aspects import Configuration
from kvmha.observing.facts.figures import Figures, Space
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.checks import status
from kvmha.observing.views.page import wording
from kvmha.observing.views.page.html import of_cluster
from kvmha.observing.views.page.overview import Overview
from kvmha.stack.history.entry import Entry
from kvmha.stack.pacemaker.cib.room import Room
from kvmha.stack.vm_backup.format_records import Attempt, Attempts, History
from tests.support.observed import changed as with_facts
from tests.unit.observing.problems.test_status import CASES, SPEC, found_in

GIB = 1024**3
SPACE = {"/srv/vmstore": Space(120 * GIB, 380 * GIB), "vg-vms": Space(95 * GIB, 5 * GIB)}
MARKUP = "<script>alert(1)</script>"


def of_case(name: str) -> Overview:
    found = found_in(name)
    answering = (node.name for node in found.snapshot.nodes if node.answered)
    return Overview(SPEC, found, dict.fromkeys(answering, Figures(16 * GIB, 8, SPACE)))


def crowded() -> Overview:
    """Return the healthy case with 300 VMs: seven are down, and one backup has failed."""
    healthy = found_in("healthy").snapshot
    vms = tuple(replace(SPEC.vms[n % 3], name=f"app-{n:03}", tier="") for n in range(300))
    spec = replace(SPEC, vms=vms, tiers=())
    hosts = {vm.name: f"ha-host{n % 3 + 1}" for n, vm in enumerate(vms) if not 200 <= n < 207}
    good = Attempts().after(Attempt(healthy.time - 7200))
    backups = dict.fromkeys(hosts, History(good, good))
    backups["app-299"] = History(good.after(Attempt(healthy.time - 60, error=MARKUP)))
    resources = {f"vm-{vm.name}": (hosts[vm.name],) if vm.name in hosts else () for vm in vms}
    nodes = tuple(
        with_facts(
            node,
            domains={vm: "running" for vm, host in hosts.items() if host == node.name},
            resources={**node.crm.resources, **resources},
            backups=backups,
        )
        for node in healthy.nodes
    )
    sent = Entry("1", healthy.time - 90, "ha-host2", "failover", "Failover from there.")
    figures = {node.name: Figures(200 * GIB, 64, SPACE, (sent,)) for node in nodes}
    return Overview(spec, status(spec, Snapshot(healthy.time, nodes)), figures)


def page_of(overview: Overview):
    return lxml.html.document_fromstring(of_cluster(overview))


def rows(page, section: str) -> list[list[str]]:
    """Return the rows that are not folded."""
    found = page.xpath(f"//section[@id='{section}']/div/table/tbody/tr")
    return [[cell.text_content() for cell in row] for row in found]


def test_the_events_have_the_history_and_no_fencing_twice():
    plain = of_case("healthy")
    fenced = next(it for it in plain.status.ledger if it.time)
    told = {"fencing": f"Host {fenced.node} was fenced by ha-host1.", "blackout": "All were down."}
    kept = tuple(Entry(it[0], fenced.time + 5, "ha-host1", *it) for it in told.items())
    figures = dict.fromkeys(("ha-host2", "ha-host3"), Figures(GIB, 1, history=kept))
    assert [row[2].text for row in replace(plain, figures=figures).events()] == [*told.values()]


@pytest.mark.parametrize("case", [case.name for case in CASES])
def test_each_problem_is_on_the_page_and_in_the_text(case):
    overview = of_case(case)
    page, problems = page_of(overview), overview.status.problems
    assert sorted(page.xpath("//section[@id='problems']//li/text()")) == sorted(problems)
    assert page.xpath("//div[@id='verdict']/@class") == [f"banner {'bad' if problems else 'good'}"]
    assert all(problem in wording.of_cluster(overview.status) for problem in problems)


def test_a_lost_host_comes_first_and_the_others_show_their_room():
    page = page_of(of_case("node_lost"))
    assert [row[:5] for row in rows(page, "hosts")] == [
        ["ha-host3", "does not respond", "", "unknown", ""],
        ["ha-host1", "online", "2", "10.6GiB free of 14.0GiB", "2 of 8"],
        ["ha-host2", "online, DC", "1", "12.9GiB free of 14.0GiB", "1 of 8"],
    ]
    assert [row[2] for row in rows(page, "storage")] == [
        "5.0GiB free of 100.0GiB",
        "380.0GiB free of 500.0GiB",
    ]
    assert rows(page, "events") == [
        ["2026-11-27 17:59:02", "58 s ago", "Host ha-host3 was fenced."]
    ]


def test_the_free_memory_is_that_which_pacemaker_counts():
    overview = of_case("healthy")
    snapshot = overview.status.snapshot
    places = snapshot.node("ha-host2").crm.resources
    (vm,) = (name for name in places if name.startswith("vm-") and "ha-host2" in places[name])
    room = Room({"ha-host1": 869, "ha-host2": 869}, {vm: 163})
    nodes = tuple(replace(it, configuration=Configuration(room=room)) for it in snapshot.nodes)
    found = replace(overview.status, snapshot=replace(snapshot, nodes=nodes))
    assert {row[0].text: row[3].text for row in replace(overview, status=found).hosts()} == {
        "ha-host1": "869MiB free of 869MiB",
        "ha-host2": "706MiB free of 869MiB",
        "ha-host3": "0KiB free of 0KiB",
    }


@pytest.mark.parametrize(
    ("case", "state"),
    [
        ("vm_runs_twice", "RUNS TWICE"),
        ("vm_is_paused", "paused"),
        ("failed_action", "failed"),
        ("minion_silent", "unknown"),
    ],
)
def test_the_worst_vm_comes_first(case, state):
    assert rows(page_of(of_case(case)), "vms")[0][1] == state


def test_without_the_word_of_the_dc_a_stopped_vm_is_not_called_down():
    seen = found_in("vm_stopped_on_purpose").snapshot
    late = {"pacemaker": False, "dc": "", "marks": (), "errors": {"pacemaker": "timed out"}}
    nodes = tuple(with_facts(it, **late) if it.is_dc else it for it in seen.nodes)
    page = page_of(Overview(SPEC, status(SPEC, Snapshot(seen.time, nodes)), {}))
    states = [row[1] for row in rows(page, "vms")]
    assert "unknown" in states and "not running" not in states


@pytest.mark.parametrize(("errors", "word"), [({}, "never"), ({"backups": "hangs"}, "unknown")])
def test_a_vm_without_a_history_was_never_backed_up_if_its_folder_was_read(errors, word):
    spec = replace(SPEC, vm_backups=replace(SPEC.vm_backups, directory="/mnt/nas"))
    seen = found_in("healthy").snapshot
    nodes = tuple(with_facts(node, errors=errors) for node in seen.nodes)
    page = page_of(Overview(spec, status(spec, Snapshot(seen.time, nodes)), {}))
    assert {row[4] for row in rows(page, "vms")} == {word}


@pytest.mark.parametrize(
    ("slow", "expected"),
    [
        (0, ["3 of 3", "0 of 3"]),
        (2, ["at least 1 of 3, 2 unknown", "0 of 3"]),
        (3, ["unknown", "unknown"]),
    ],
)
def test_the_totals_do_not_count_unknown_as_no(slow, expected):
    spec = replace(SPEC, vm_backups=replace(SPEC.vm_backups, directory="/mnt/nas"))
    seen, late = found_in("healthy").snapshot, dict.fromkeys(("libvirt", "backups"), "timed out")
    nodes = (*(with_facts(node, errors=late) for node in seen.nodes[:slow]), *seen.nodes[slow:])
    page = page_of(Overview(spec, status(spec, Snapshot(seen.time, nodes)), {}))
    assert page.xpath("//dl[@class='facts']//dd/text()")[1:3] == expected


def test_a_vm_that_is_stopped_on_purpose_is_not_marked():
    page = page_of(of_case("vm_stopped_on_purpose"))
    assert "stopped" in [row[1] for row in rows(page, "vms")]
    assert not page.xpath("//section[@id='vms']//td[@class]")


def test_of_300_vms_those_with_a_problem_are_unfolded_and_none_is_missing():
    page = page_of(crowded())
    shown = rows(page, "vms")
    assert [row[:2] for row in shown[:7]] == [[f"app-{n}", "not running"] for n in range(200, 207)]
    assert (shown[7][0], shown[7][4]) == ("app-299", "failed; last good: 2 h ago")
    assert len(shown) == 12 and len(page.xpath("//section[@id='vms']//tbody/tr")) == 300
    assert [row[2] for row in rows(page, "events")[:2]] == [
        f"The backup of app-299 failed: {MARKUP}",
        "Failover from there.",
    ]
    assert not page.xpath("//script")
