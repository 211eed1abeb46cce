"""Figures for Prometheus: what they say, their text, and what writes them."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest
from prometheus_client.parser import text_string_to_metric_families

from kvmha.core import files
from kvmha.core.unknown import Unknown
from kvmha.observing.views import format_prometheus as prometheus
from kvmha.observing.views import metrics
from kvmha.observing.views.format_prometheus import Metric, Sample
from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.monitoring import desired as monitoring
from kvmha.stack.monitoring.metrics_timer import is_exporter_installed, plan
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.usage.readings import Counters, VmUsage

PROM = "/var/lib/prometheus/node-exporter/kvmha.prom"
IDLE = VmUsage(0, 0, 0, Counters(), Counters(), 0)


def read(text):
    """Return (name, labels) -> value, as Prometheus' own client reads a text."""
    return {
        (sample.name, tuple(sorted(sample.labels.items()))): sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }


def test_labels_and_help_survive_whatever_is_in_them():
    odd = 'a "quoted" \\ back\nline'
    text = prometheus.render([Metric("m", odd, (Sample(0.5, {"l": odd}),))], {"cluster": "alpha"})
    assert read(text) == {("m", (("cluster", "alpha"), ("l", odd))): 0.5}
    (family,) = text_string_to_metric_families(text)
    assert family.documentation == odd and family.type == "gauge"


def test_without_samples_there_is_no_metric():
    assert prometheus.render([Metric("m", "help")], {}) == ""


FLAGS = {"online": True, "standby": False, "maintenance": False, "unclean": False, "pending": False}


def seen(**more):
    answer = {
        "node": "ha-host1",
        "corosync": {
            "running": True, "quorate": True, "votes": 2, "expected_votes": 3,
            "members": ["ha-host2", "ha-host1"],
            "links": {"0": {"1": "localhost", "2": "connected", "3": "disconnected"}},
        },
        "pacemaker": {
            "running": True, "dc": "ha-host1",
            "nodes": {"ha-host1": FLAGS, "ha-host2": FLAGS,
                      "ha-host3": FLAGS | {"online": False, "unclean": True}},
            "resources": [{"id": "vm-web1", "active": True, "nodes": ["ha-host1"]}],
            "failures": [{"op_key": "x"}],
            "fencing_history": [
                {"target": "ha-host3", "status": "failed", "completed": "2026-11-27 10:00:09Z"},
                {"target": "ha-host3", "status": "success", "completed": "2026-11-27 10:00:00Z"},
                {"target": "ha-host3", "status": "success", "completed": "2026-11-26 10:00:00Z"},
            ],
        },
        "disks": {
            "/dev/a": ("", {"ha-host1": "clear", "ha-host3": "reset"}),
            "/dev/b": ("gone", {}),
        },
        "drift": {"cib": 2},
        "proofs": {
            "web1": {"fenced": "ha-host3", "host": "ha-host1", "seconds": 70.1, "detection": 8.0,
                     "fencing": 28.0, "start": 42.1},
            "web2": {"written": "by another release"},
        },
        "errors": ("drift-sbd",),
        "seconds": 0.25,
    }  # fmt: skip
    return metrics.Observed(**(answer | more))


def figures(spec, observed):
    text = prometheus.render(metrics.metrics(spec, observed), {})
    return {
        name + "".join(f" {value}" for _, value in labels): value
        for (name, labels), value in read(text).items()
    }


def test_a_partition_a_failure_and_a_fencing_are_in_the_figures(example):
    values = figures(load(example("lab")), seen())
    assert values == {
        "kvmha_nodes_configured": 3,
        "kvmha_corosync_up": 1,
        "kvmha_quorate": 1,
        "kvmha_votes": 2,
        "kvmha_expected_votes": 3,
        "kvmha_members": 2,
        "kvmha_partition ha-host1,ha-host2": 1,
        "kvmha_link_up 0 ha-host2": 1,
        "kvmha_link_up 0 ha-host3": 0,
        "kvmha_pacemaker_up": 1,
        "kvmha_nodes_online": 2,
        "kvmha_dc": 1,
        **{
            f"kvmha_node_flag {flag} ha-host{node}": float((flag, node) == ("unclean", 3))
            for flag in ("standby", "maintenance", "pending", "unclean")
            for node in (1, 2, 3)
        },
        "kvmha_vms": 1,
        "kvmha_vm_active web1": 1,
        "kvmha_failed_actions": 1,
        "kvmha_fenced_timestamp_seconds ha-host3": 1795773600,
        "kvmha_fencing_failures": 1,
        "kvmha_sbd_device_ok /dev/a": 1,
        "kvmha_sbd_device_ok /dev/b": 0,
        "kvmha_sbd_slot_clear /dev/a ha-host1": 1,
        "kvmha_sbd_slot_clear /dev/a ha-host3": 0,
        "kvmha_drift_changes cib": 2,
        "kvmha_failover_seconds total web1": 70.1,
        "kvmha_failover_seconds detection web1": 8,
        "kvmha_failover_seconds fencing web1": 28,
        "kvmha_failover_seconds start web1": 42.1,
        "kvmha_collect_error drift-sbd": 1,
        "kvmha_collect_seconds": 0.25,
    }


@pytest.mark.parametrize("part", ["corosync", "pacemaker"])
def test_a_service_that_does_not_respond_is_not_up_and_has_no_other_samples(example, part):
    spec = load(example("lab"))
    values = figures(spec, seen(**{part: Unknown("too slow")}))
    assert values.pop(f"kvmha_{part}_up") == 0
    assert values.items() < figures(spec, seen()).items()


def test_a_node_without_a_cluster_says_so_and_no_more(example):
    values = figures(load(example("lab")), metrics.Observed("ha-host1"))
    assert values == {
        "kvmha_nodes_configured": 3,
        "kvmha_corosync_up": 0,
        "kvmha_pacemaker_up": 0,
        "kvmha_collect_seconds": 0,
    }


# --- what writes them --------------------------------------------------------------------------


class NoPrograms:
    def run(self, *_args, **_options):
        raise AssertionError("no program was to be started")


@pytest.fixture
def node(example, changed):
    def make(monitoring_said, platform=platforms.DEBIAN):
        document = changed(
            example("lab"), {"monitoring": monitoring_said} if monitoring_said else {}
        )
        return monitoring.Here(load(document), document, platform, "ha-host1")

    return make


def test_off_is_nothing_at_all(node, tmp_path):
    todo = plan(NoPrograms(), node(None), tmp_path)
    assert not todo and todo.notes == ()


def test_the_unit_starts_the_launcher(node):
    made = monitoring.files(node({"metrics": True, "interval": "90s"}))
    assert list(made) == [monitoring.CONFIG, monitoring.SERVICE, monitoring.TIMER]
    assert "OnUnitActiveSec=90s\n" in made[monitoring.TIMER]
    assert "/launch kvmha.unattended.metrics\n" in made[monitoring.SERVICE]
    config = json.loads(made[monitoring.CONFIG])
    assert config["path"] == PROM and config["node"] == "ha-host1"
    assert load(config["spec"]).cluster.name == "alpha"


def test_what_is_there_is_left_and_what_is_taken_out_goes(node):
    on, off = node({"metrics": True}), node(None)
    have = {**monitoring.files(on), PROM: "kvmha_quorate 1\n"}
    assert not monitoring.plan(on, have)
    assert monitoring.plan(on, have).digest == monitoring.plan(on, {**have, PROM: "new"}).digest
    gone = [change.text().split()[:2] for change in monitoring.plan(off, have).changes]
    assert gone == [
        ["-", f"file:{path}"]
        for path in (monitoring.CONFIG, monitoring.SERVICE, monitoring.TIMER, PROM)
    ]


def test_another_path_takes_the_old_file_away(node):
    have = {**monitoring.files(node({"metrics": True})), PROM: "x"}
    moved = monitoring.plan(node({"metrics": True, "path": "/srv/kvmha.prom"}), have)
    assert [change.address for change in moved.changes] == [
        f"file:{monitoring.CONFIG}",
        f"file:{PROM}",
    ]


@pytest.mark.parametrize("release", ["15.4", "16.0"])
def test_an_exporter_that_the_repository_lacks_runs_only_if_it_is_installed(
    node, release, tmp_path
):
    grains = {"os_family": "Suse", "osmajorrelease": int(release[:2]), "osrelease": release}
    here = node({"exporter": True}, platforms.for_grains(grains))
    assert not [name for name in packages_for(here.platform, here.spec) if "exporter" in name]
    (note,) = monitoring.plan(here, {}).notes
    assert not here.exporter and "install prometheus-ha_cluster_exporter" in note
    assert not is_exporter_installed(here.platform, tmp_path)
    files.write(tmp_path / "usr/lib/systemd/system/prometheus-ha_cluster_exporter.service", "")
    installed = replace(here, is_exporter_installed=is_exporter_installed(here.platform, tmp_path))
    assert installed.exporter == "prometheus-ha_cluster_exporter"
    assert not monitoring.plan(installed, {}).notes


def test_the_exporter_is_where_the_platform_has_it(node):
    suse = node({"exporter": True}, platforms.SLES_15)
    assert suse.exporter == "prometheus-ha_cluster_exporter"
    assert suse.exporter in packages_for(platforms.SLES_15, suse.spec)
    debian = monitoring.plan(node({"exporter": True}), {})
    assert not debian
    assert debian.notes == ("Debian has no ha_cluster_exporter package: skipping the exporter",)
    assert packages_for(platforms.DEBIAN, suse.spec) == packages_for(
        platforms.DEBIAN, node(None).spec
    )


@pytest.mark.parametrize("has_qemu", [True, False])
def test_a_vm_that_awaits_its_probe_is_active_while_its_qemu_runs(example, has_qemu):
    observed = seen(usage={"web1": IDLE} if has_qemu else {})
    observed.pacemaker["resources"][0].update(active=False, nodes=[])
    text = prometheus.render(metrics.metrics(load(example("lab")), observed), {})
    assert read(text)["kvmha_vm_active", (("vm", "web1"),)] == has_qemu
