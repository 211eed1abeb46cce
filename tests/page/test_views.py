"""What the page shows: for each role, in each state, and with many VMs."""

from __future__ import annotations

import shutil
import subprocess

import pytest
import yaml
from selenium.webdriver.support.select import Select

from tests.page.steps import begin, click, find, gone, row, see, texts, until

MARKUP = "<img src=x><b id=injected>bold</b>"


def test_a_viewer_sees_all_and_has_no_action(viewer):
    see(viewer, "#health", "Healthy")
    see(viewer, "#failover", "A failover would work now")
    see(viewer, f"#hosts {row('ha-host1')}", "GiB free of")
    see(viewer, f"#storage {row('/srv/vmstore')}", "ocfs2")
    see(viewer, f"#vms {row('web1')}", "192.0.2.11")
    assert texts(viewer, "[data-action], #cluster") == []
    click(viewer, f"{row('db1')} a")
    see(viewer, "#disks", "500GiB")
    assert texts(viewer, "[data-action], #tab-console") == []
    click(viewer, "#tab-snapshots")
    see(viewer, "#snapshots", "db1 has no snapshots")
    click(viewer, "#tab-backups")
    see(viewer, "#backups", "full")
    assert texts(viewer, "[data-action]") == []
    assert [it for it in viewer.get_log("browser") if "/kvmha/" in it["message"]] == []


def test_an_operator_has_actions_only_for_the_own_vm(operator):
    find(operator, f"{row('web1')} [data-action=stop]")
    assert texts(operator, "[data-action]") == ["Stop"]
    click(operator, f"{row('web1')} a")
    find(operator, "#tab-console")


def test_a_user_without_a_role_is_told_so_until_there_is_one(stranger, simulation):
    see(stranger, "main", "No access to the cluster")
    see(stranger, "#failure", "stranger")
    assert texts(stranger, "#vms") == []
    (simulation.home / "kvmha/roles.yaml").write_text("viewer: [stranger]\n")
    find(stranger, row("web1"))


def test_a_hidden_page_runs_no_command(viewer, simulation):
    def follows() -> bool:
        argv = [*simulation.server.words(), "pgrep", "-f", "overview --json-line[s]"]
        return subprocess.run(argv, capture_output=True, check=False).returncode == 0

    find(viewer, row("web1"))
    assert follows()
    viewer.execute_script("cockpit.jump('/system/terminal')")
    until(viewer, lambda: not follows(), "to end its command")
    viewer.execute_script("parent.history.back()")
    until(viewer, follows, "to start its command again")


@pytest.mark.slow
def test_with_several_clusters_each_command_names_one(visit, simulation):
    other = simulation.home / "kvmha/beta"
    other.mkdir()
    try:
        (other / "members.json").write_text('["beta1", "beta2"]')
        page = visit("viewer", "/kvmha#/vms/web1/snapshots")
        find(page, row("before-update"))
        assert texts(page, "#cluster option") == ["alpha", "beta"]
        assert "snapshots 'name=web1' 'minion=ha-host1'" in simulation.calls()
        Select(find(page, "#cluster")).select_by_visible_text("beta")
        until(page, lambda: "overview 'minion=beta1'" in simulation.calls(), "to ask for beta")
    finally:
        shutil.rmtree(other)


def test_the_style_follows_the_shell_and_a_narrow_window_does_not_scroll_sideways(viewer):
    find(viewer, row("web1"))
    viewer.set_window_size(420, 800)
    fits = "const it = document.documentElement; return it.scrollWidth <= it.clientWidth"
    until(viewer, lambda: viewer.execute_script(fits), "as narrow as its window")
    viewer.execute_script("parent.localStorage.setItem('shell:style', 'dark')")
    find(viewer, "html.pf-v6-theme-dark")
    viewer.execute_script("parent.localStorage.removeItem('shell:style')")
    gone(viewer, "html.pf-v6-theme-dark")


def test_text_stays_text(visit, simulation):
    with simulation.changing() as state:
        state.cluster.addresses["web1"] = (MARKUP,)
        entry = yaml.safe_load(simulation.entry("web1").read_text())
        simulation.entry("web1").write_text(yaml.safe_dump(entry | {"description": MARKUP}))
    page = visit("admin")
    see(page, row("web1"), MARKUP)
    click(page, f"{row('web1')} a")
    see(page, "#vm", MARKUP)
    begin(page, "change", memory=MARKUP)
    click(page, "#test")
    see(page, "#result", "<img src=x>")
    assert texts(page, "img, #injected") == []


def test_failed_stale_and_unhealthy(visit, simulation):
    simulation.fail("the master is not running")
    simulation.forget()
    page = visit("viewer")
    see(page, "#failure", "the master is not running")
    simulation.fail("")
    see(page, "#health", "Healthy")

    simulation.fail("the master has stopped again")
    see(page, "#stale", "the master has stopped again")
    see(page, "#age", " s ago")
    click(page, f"{row('web1')} a")
    click(page, "#tab-snapshots")
    see(page, "#snapshots [role=alert]", "the master has stopped again")
    click(page, "#vm a")

    simulation.fail("")
    simulation.fault("power_off", "ha-host3")
    see(page, "#health", "ha-host3")
    assert texts(page, "#stale") == []
    assert "A failover would work now" not in find(page, "#failover").text


@pytest.mark.slow
def test_search_and_tags_with_300_vms(visit, simulation):
    simulation.reset(300)
    page = visit("viewer")
    see(page, "#vm-count", "300 VMs")
    find(page, "#search").send_keys("vm12")
    see(page, "#vm-count", "10 of 300")
    Select(find(page, "#tag")).select_by_value("team3")
    see(page, "#vm-count", "1 of 300")
    click(page, f"{row('vm123')} a")
    see(page, "#vm", "vm123")
    page.execute_script("history.back()")
    see(page, "#vm-count", "1 of 300")
    find(page, "#search").send_keys("x")
    click(page, "#show-all")
    until(page, lambda: len(texts(page, "#vms [data-row]")) == 300, "all rows")


@pytest.mark.slow
def test_a_cluster_without_vms(visit, simulation):
    simulation.reset(0)
    see(visit("viewer"), "#vms", "This cluster has no VMs yet")
