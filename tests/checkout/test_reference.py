"""The generated files are current, and the reference says all that there is."""

from __future__ import annotations

import ast
import re
import subprocess
import sys

import yaml

from kvmha.model import json_schema
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import written
from kvmha.model.schema.fields import classes_of, fields_of
from kvmha.stack.pillar import validate
from scripts import codes_page
from scripts import pillar_page as reference
from tests.conftest import ROOT
from tests.support.check_all import check_all


def test_generated_files_are_current(tmp_path):
    done = subprocess.run(
        [sys.executable, ROOT / "scripts" / "generate", tmp_path],
        capture_output=True,
        text=True,
        check=True,
    )
    names = done.stdout.split()
    assert names
    old = [
        name
        for name in names
        if not (ROOT / name).exists() or (ROOT / name).read_text() != (tmp_path / name).read_text()
    ]
    assert old == [], "run scripts/generate"


def test_every_block_of_the_page_says_the_keys_of_its_section():
    page = reference.pillar_page()
    for cls in classes_of(ClusterSpec):
        section = page.partition(f"## {reference.heading(cls)}\n")[2].partition("\n## ")[0]
        block = re.search(r"```yaml\n(.*?)```", section, re.DOTALL)
        shown = yaml.safe_load(block[1]) if block else {}
        expected = {name: meta.example for name, meta in fields_of(cls) if meta.kind != "object"}
        assert shown == expected


def test_links_within_the_page_lead_somewhere():
    page = reference.pillar_page()
    headings = {reference._slug(text) for text in re.findall(r"^## (.+)$", page, re.MULTILINE)}
    links = set(re.findall(r"\]\(#([^)]*)\)", page))
    assert links and links <= headings


def test_headings_differ():
    headings = [reference._slug(reference.heading(cls)) for cls in classes_of(ClusterSpec)]
    assert sorted(headings) == sorted(set(headings))


def test_every_rule_is_on_the_page():
    rules = validate.rules.RULES  # filled by the modules that validate imports
    page = (ROOT / "docs/reference/pillar-codes.md").read_text()  # by a process with other imports
    assert set(re.findall(r"^Rule `(\w+)`: \S", page, re.MULTILINE)) == set(rules)
    assert "ocfs2_fs.h" in page


def test_every_code_of_the_status_is_on_its_page():
    """Codes are the constants in capitals where problems and notes are made."""
    library = ROOT / "_utils/kvmha"
    makers = (
        *(
            f"observing/problems/{it}.py"
            for it in ("checks", "backups", "cluster", "storage", "vms")
        ),
        *("observing/problems/disks.py", "stack/resources/retries.py"),
        "stack/history/failover_result.py",
        *("observing/problems/guests.py", "stack/vms/actions/snapshots/listing.py"),
        "stack/pacemaker/cib/marks.py",
        "observing/problems/settings.py",
        "observing/problems/fast_failover.py",
        "observing/problems/pinned.py",
        "observing/problems/placement_rules.py",
        "observing/problems/time_zones.py",
        "operations/status/on_master.py",
        *("jobs/silence.py", "operations/vm/migration/starts.py"),
        *(
            "operations/steps/preflight.py",
            "observing/problems/capacity.py",
            "operations/vm/migration/joining.py",
        ),
        *(
            "operations/plans/cluster_plan.py",
            "operations/steps/default_leases.py",
            "operations/deployment/planner.py",
            "operations/deployment/running_vms.py",
        ),
    )
    used = {
        node.value
        for path in (library / name for name in makers)
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Constant) and re.fullmatch("[A-Z_]{3,}", str(node.value))
    }
    used.add("LINK_SINGLE")  # a warning about the pillar, which the status repeats
    page = (ROOT / "docs/reference/status-codes.md").read_text()
    rows = re.findall(r"^\| (`.+?`) \| \S.+ \| \S.+ \|$", page, re.MULTILINE)  # with a next step
    assert sorted(re.findall(r"`([A-Z_]+)`", " ".join(rows))) == sorted(used - NO_CODES)


# Constants in capitals, in files that make problems, which no user meets as a code.
NO_CODES = {
    *("SBD_DELAY_START", "SBD_DEVICE", "SBD_WATCHDOG_TIMEOUT"),
    "LATER",  # it sorts the lines of a plan
    *("ADDRESS", "CLUSTER", "DISK", "FILE", "NODE", "SERVER"),  # placeholders
    *("INFINITY", "OCF_CHECK_LEVEL", "OCF_ROOT", "ONE_OF", "OPTIONAL_IF_ABSENT"),
}


def test_every_code_has_a_next_step_in_the_manual():
    sources = (path.read_text() for path in ROOT.glob("_*/**/*.py"))
    used = {
        node.value
        for source in sources
        if re.search(r"\bProblem\b|problem\(|\bUnreadable\b", source)
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Constant) and re.fullmatch("[A-Z][A-Z0-9_]{3,}", str(node.value))
    }
    sections = codes_page.page().split("\n## ")[1:]
    of_inputs = {section.split()[0] for section in sections if "Next step:" in section}
    of_status = re.findall(r"`([A-Z_]+)`", (ROOT / "docs/reference/status-codes.md").read_text())
    assert not used - {*of_inputs, *of_status, *NO_CODES}, "add a case, or see scripts/codes.yaml"
    assert not of_inputs - used


@check_all(
    "value",
    [
        *(
            "5s",
            "1e3",
            "0x1f",
            "12",
            "1.5",
            ".5",
            "-",
            "yes",
            "No",
            "null",
            "~",
            "a: b",
            "52:54:00",
        ),
        *("192.168.56.1", "fd00::1", "/dev/x", "it's", 'a "b"', " x", "#", "# a", "ä", "0o7", "@a"),
        *("", "2024-01-01", "1_000", "+1", ".", "...", 1, True, ["a", "1"]),
        {"a-b": "yes", "c": [1]},
    ],
)
def test_a_line_of_yaml_says_its_value(value):
    assert yaml.safe_load(f"key: {written.yaml_line(value)}") == {"key": value}


def test_the_schema_is_one_of_the_files():
    assert (ROOT / "docs/reference/kvmha.schema.json").read_text() == json_schema.schema_text()
