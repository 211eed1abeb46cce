"""The usage of VMs in the list, on the page and in the metrics."""

from __future__ import annotations

from dataclasses import replace

import lxml.html
from prometheus_client.parser import text_string_to_metric_families

from kvmha.observing.facts.aspects import Aspect, Hypervisor
from kvmha.observing.facts.figures import Figures
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.views.metrics import Observed
from kvmha.observing.views.page.html import of_cluster
from kvmha.operations.vm.listing import on_master as listing
from kvmha.operations.vm.listing.on_node import Details
from kvmha.stack.vms.actions.usage.readings import Counters, Reading, Readings, VmUsage
from kvmha.unattended.metrics import render
from tests.unit.observing.views.page.test_overview import SPEC, crowded

VM = SPEC.vms[0]
RATES = Counters(0.5, 1024, 2048, None, None)
USAGE = {VM.name: VmUsage(1000, 7200, 2**30, Counters(90.5, 1, 2, None, None), RATES, 60)}
CELLS = ["2 h", "1.0GiB", "0.50", "3KiB/s", "?", "1 min"]


def test_close_readings_keep_the_base_and_a_fallen_total_has_no_rate():
    kept = Readings(1).after(Reading(60)).after(Reading(120)).after(Reading(121))
    assert kept.base.seconds == 60
    rates = Reading(20, Counters(8, 1)).rates_since(Reading(10, Counters(3, 2)))
    assert (rates.cpu, rates.disk_read) == (0.5, None)


def test_list():
    facts = {Aspect.HYPERVISOR: Hypervisor({VM.name: "running"}, usage=USAGE)}
    row = listing._row(Snapshot(0, (ObservedNode.of("ha-host1", facts),)), VM, Details())
    row |= {"tags": ["prod"], "description": "word " * 30, "unknown": []}
    text = listing.text({"time": 0, "vms": {VM.name: row}})
    assert " ".join([VM.name, *CELLS]) in " ".join(text.split())
    assert max(map(len, text.splitlines())) < 80


def test_page():
    page = of_cluster(replace(crowded(), figures={"ha-host1": Figures(1, 1, usage=USAGE)}))
    cells = lxml.html.fromstring(page).xpath("//*[@id='usage']//td//text()")
    assert cells == ["ha-host1", *CELLS]


def test_totals_are_counters_and_unknown_ones_are_absent():
    families = text_string_to_metric_families(render(SPEC, Observed("ha-host1", usage=USAGE)))
    found = {it.name: (it.type, it.samples[0].value) for it in families if "_vm_" in it.name}
    assert found == {
        "kvmha_vm_process_start_time_seconds": ("gauge", 1000),
        "kvmha_vm_resident_memory_bytes": ("gauge", 2**30),
        "kvmha_vm_cpu_seconds": ("counter", 90.5),
        "kvmha_vm_disk_read_bytes": ("counter", 1),
        "kvmha_vm_disk_written_bytes": ("counter", 2),
    }
