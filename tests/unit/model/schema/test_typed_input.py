"""Values as people type them: each has one meaning, or is refused with a hint that works."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import InvalidInput
from kvmha.stack.pillar import load
from tests.unit.model.test_json_schema import mistakes


@pytest.fixture
def typed(example, changed):
    """Return a function that loads a pillar with YAML text at a place, and checks the schema."""

    def loaded(place, text):
        data = changed(example("three_node"), {"vm_backups": {"directory": "/mnt/nas"}})
        data = changed(data, {place: yaml.safe_load(text)})
        spec = load(data)
        assert mistakes(data) == []
        return spec

    return loaded


def refusal(typed, place, text):
    with pytest.raises(InvalidInput) as caught:
        typed(place, text)
    return caught.value.problems[-1]


@pytest.mark.parametrize(
    ("place", "text", "plain"),
    [
        ("vm_backups.prove_every", "1w", "7d"),
        ("vm_backups.every", "1h30m", "90min"),
        ("vm_backups.every", "1 day 12 Hours", "36h"),
        ("vms[0].memory", "2Gi", "2GiB"),
        ("vm_backups.rate", "50MB/s", "50MiB"),
        ("vms[0].backup", "{rate: 1 GiB/sec}", "{rate: 1G}"),
        ("vm_backups.hour", "22:00", "22"),
        ("vm_backups.hour", "'22:00'", "22"),
        ("vm_backups.hour", "02:00", "2"),
        ("vm_backups.hour", "1:00", "1"),
        ("vm_backups.hour", "00:00", "0"),
        (
            "notifications",
            "{mail: {server: m, sender: a@example.com, to: ops@example.com}}",
            "{mail: {server: m, sender: a@example.com, to: [ops@example.com]}}",
        ),
        ("vms[0].tags", "prod", "[prod]"),
        (
            "vms[0].domain",
            '{title: "Orders\\n", on_crash: "destroy\\n"}',
            "{title: Orders, on_crash: destroy}",
        ),
    ],
)
def test_a_clear_spelling_is_accepted(typed, place, text, plain):
    assert typed(place, text) == typed(place, plain)


@pytest.mark.parametrize(
    ("place", "text", "cause", "cure"),
    [
        ("vms[0].memory", "2,5GiB", "has a comma", "2.5GiB"),
        ("vms[0].memory", "2,048MiB", "has a comma", "2048MiB"),
        ("vm_backups.every", "1,5h", "has a comma", "1.5h"),
        ("vm_backups.every", "1 month", "months and years", "30d"),
        ("vm_backups.rate", "100Mb", "bits", "12MiB"),
        ("vm_backups.rate", "1Gbit/s", "bits", "119MiB"),
        ("vm_backups.rate", "100 mbps", "bits", "100MiB"),
        ("vm_backups.rate", "2,5MB/s", "has a comma", "2.5MB"),
        ("vm_backups.hour", "22:30", "22:30 is not a whole hour", "22"),
        ("vm_backups.hour", "02:30", "2:30 is not a whole hour", "2"),
        ("vm_backups.hour", "600", "10:00 and 0600", "10"),
        ("vm_backups.hour", "20:00", "1200", "20"),
        ("vms[0].tags", "prod, web", "expected a list", "[prod, web]"),
        (
            "fencing.sbd.devices",
            "/dev/disk/by-id/a,/dev/disk/by-id/b",
            "expected a list",
            "[/dev/disk/by-id/a,/dev/disk/by-id/b]",
        ),
    ],
)
def test_a_refusal_names_its_cause_and_a_cure(typed, place, text, cause, cure):
    problem = refusal(typed, place, text)
    assert problem.place == place and cause in problem.message and f"write {cure}" in problem.hint
    typed(place, cure)


@pytest.mark.parametrize(
    ("text", "hint"),
    [
        ("{name: a, memory: 1G, description: Orders, nightly export}", "in quotes"),
        ("{name: a, memory: 1G, description: Orders, nightly}", "in quotes"),
        ("{name: a, memory: 1G, params: {options: ro,sync}}", "in quotes"),
        ("{name: a, memory: 1G, stop_timeout: 1,5min}", "numbers without a comma"),
        ("{name: a, memory: 1G, vcpu: }", "did you mean 'vcpus'?"),
    ],
)
def test_a_comma_in_braces_is_named(typed, text, hint):
    with pytest.raises(InvalidInput) as caught:
        typed("vms[0]", text)
    assert hint in str(caught.value) and "valid keys" not in str(caught.value)


def test_only_free_text_of_a_domain_has_line_breaks(typed):
    assert "line break" in refusal(typed, "vms[0].domain", r'{title: "a\nb"}').message
    assert typed("vms[0].domain", r'{description: "a\nb\n"}').vms[0].domain.description == "a\nb\n"
