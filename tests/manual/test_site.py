"""The site builds without a warning, and works in a browser without a server."""

from __future__ import annotations

import re
import shutil
import subprocess

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

from scripts.salt_functions import HELPERS_OF_STEPS
from tests.conftest import ROOT
from tests.salt.test_unknown_arguments import public
from tests.support.check_all import check_all
from tests.support.chromium import chromium


def build(checkout, folder):
    command = [checkout / "scripts/site", folder]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    done = build(ROOT, folder)
    assert done.returncode == 0, done.stderr
    return folder


@pytest.fixture(scope="module")
def driver(tmp_path_factory):
    with chromium(tmp_path_factory.mktemp("profile")) as started:
        started.set_window_size(1440, 900)
        yield started


@pytest.mark.usefixtures("site")  # has made .venv-docs
def test_broken_links_and_forgotten_pages_fail_the_build(tmp_path):
    (tmp_path / "docs/_static").mkdir(parents=True)
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    for name in (".venv-docs", "requirements", "docs/conf.py", "docs/requirements.txt"):
        (tmp_path / name).symlink_to(ROOT / name)
    links = "[a](no-page.md) [b](other.md#no-anchor) [c](#not-here) ![d](no-picture.svg)"
    (tmp_path / "docs/index.md").write_text(f"# Manual\n\n{links}\n")
    (tmp_path / "docs/other.md").write_text("# Other\n")
    done = build(tmp_path, tmp_path / "site")
    assert done.returncode != 0
    for word in ("no-page", "no-anchor", "not-here", "no-picture", "toc.not_included"):
        assert word in done.stderr


def functions_on(site, name):
    page = (site / f"reference/{name}.html").read_text(encoding="utf-8")
    return re.findall(r"<h[23]>(\w+\.\w+)<", page)


@check_all("kind", ["runners", "states"])
def test_every_runner_and_state_is_in_the_reference(kind, site):
    assert functions_on(site, kind) == public(f"_{kind}")


def test_steps_are_listed_apart_from_the_functions_that_people_call(site):
    called, steps = functions_on(site, "modules"), functions_on(site, "steps")
    assert sorted([*called, *steps]) == sorted(public("_modules"))
    assert {"pacemaker.export", "sbd.status"} <= set(called)
    assert {"pacemaker.apply", "kvmha.time_plan", *HELPERS_OF_STEPS} <= set(steps)


def test_pages_that_messages_refer_to_have_their_anchors(site):
    sources = "".join(path.read_text() for path in ROOT.glob("_*/**/*.py"))
    named = set(re.findall(r"([\w-]+)\.md#([\w-]+)", sources))
    assert named
    assert not [
        f"{page}.md#{anchor}"
        for page, anchor in named
        if not any(f'id="{anchor}"' in path.read_text() for path in site.rglob(f"{page}.html"))
    ]


def test_no_page_loads_anything_from_the_network(site):
    remote = re.compile(r'(src|<link[^>]* href)="(https?:)?//')
    assert not [path.name for path in site.rglob("*.html") if remote.search(path.read_text())]


@check_all(
    ("query", "target"),
    [
        ("NODE_ID_DUPLICATE", "reference/pillar-codes.html#node-id-duplicate"),
        ("SBD_DISKS_LOST", "reference/status-codes.html#sbd-disks-lost"),
        ("kvmha.rotate_key", "reference/runners.html#kvmha-rotate-key"),
        ("proxmox", "coming-from/proxmox.html"),
    ],
)
def test_search_from_a_file_has_the_answer_first(query, target, site, driver):
    driver.get((site / "index.html").as_uri())
    driver.find_element(By.NAME, "q").send_keys(f"{query}\n")
    wait = WebDriverWait(driver, 60, poll_frequency=0.1)
    first = wait.until(lambda _: driver.find_element(By.CSS_SELECTOR, "ul.search a"))
    assert first.get_attribute("href") == f"{site.as_uri()}/{target}"
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]
