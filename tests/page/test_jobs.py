"""Each job of the page, from its button to the simulated cluster and back."""

from __future__ import annotations

import pytest
import yaml
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.page.steps import begin, click, fill, find, finish, gone, proceed, row, see, texts, until


def test_stop_start_restart_and_move(visit, simulation):
    page = visit("operator", "/kvmha#/vms/web1")
    begin(page, "stop")
    proceed(page)
    finish(page)
    assert not simulation.host_of("web1")
    see(page, "#vm", "stopped")

    begin(page, "start")
    see(page, "#preview", "web1")
    finish(page)
    begin(page, "restart")
    proceed(page)
    assert "web1" in finish(page)

    target = max({"ha-host1", "ha-host2"} - {simulation.host_of("web1")})
    see(page, "#vm", f"on {simulation.host_of('web1')}")
    begin(page, "move", to=target)
    click(page, "#submit")
    finish(page)
    assert simulation.host_of("web1") == target
    see(page, "#vm", f"on {target}")


@pytest.mark.slow
def test_snapshots_backups_and_the_cd(visit, simulation):
    page = visit("admin", "/kvmha#/vms/web1/snapshots")
    begin(page, "snapshot", snapshot="second", description="yes: 1, a=b")
    click(page, "#submit")
    finish(page)
    see(page, row("second"), "yes: 1, a=b")
    begin(page, "revert", row("second"))
    proceed(page, "web1")
    finish(page)
    begin(page, "delete-snapshot", row("before-update"))
    proceed(page)
    finish(page)
    gone(page, row("before-update"))
    assert [it.name for it in simulation.cluster.snapshots["web1"]] == ["second"]

    click(page, "#tab-backups")
    begin(page, "backup")
    click(page, "#submit")
    finish(page)
    oldest, _, newest = simulation.cluster.backups["web1"]
    find(page, row(newest.name))
    begin(page, "restore", row(oldest.name))
    click(page, "#submit")
    see(page, "#preview", oldest.name)
    proceed(page, "web1")
    finish(page)

    begin(page, "cd")
    see(page, "#result", "web1 has no CD")
    fill(page, iso="tools.iso")
    click(page, "#submit")
    finish(page)
    assert simulation.cluster.cds == {"web1": "tools.iso"}

    click(page, "#tab-history")
    see(page, "#history", "tools.iso")


@pytest.mark.slow
def test_create_change_clone_and_delete(admin, simulation):
    begin(admin, "create", "#vms", name="new1", memory="much", disk="1GiB", tags="a,b")
    click(admin, "#submit")
    see(admin, "#result[data-outcome=failed]", "much")
    click(admin, "#back")
    fill(admin, memory="1GiB")
    click(admin, "#test")
    see(admin, "#result[data-outcome=done]", "new1")
    assert not simulation.entry("new1").exists()
    click(admin, "#submit")
    finish(admin)
    assert simulation.host_of("new1")

    click(admin, f"{row('new1')} a")
    begin(admin, "change", disk="2GiB", tags="")
    assert find(admin, "#field-memory").get_attribute("value") == "1GiB"
    click(admin, "#submit")
    finish(admin)
    (call,) = (it for it in simulation.calls() if it.startswith("set_vm"))
    assert "memory" not in call
    assert not yaml.safe_load(simulation.entry("new1").read_text()).get("tags")
    see(admin, "#disks", "2GiB")

    begin(admin, "clone", to="new2")
    click(admin, "#submit")
    finish(admin)
    begin(admin, "delete")
    proceed(admin, "new1")
    finish(admin)
    see(admin, "main", "The cluster has no VM new1")
    click(admin, "#vm a")
    see(admin, row("new2"), "undeployed")


@pytest.mark.slow
def test_the_maintenance_of_a_host(admin, simulation):
    host = simulation.host_of("web1")
    begin(admin, "maintenance", row(host))
    proceed(admin)
    finish(admin)
    assert simulation.host_of("web1") not in ("", host)
    begin(admin, "end-maintenance", row(host), move_back=True)
    click(admin, "#submit")
    proceed(admin)
    finish(admin)
    assert simulation.host_of("web1") == host


def test_neither_a_closed_dialog_nor_a_closed_tab_ends_a_job(visit, simulation):
    page = visit("admin")
    with simulation.holding() as until_held:
        begin(page, "stop", row("web1"))
        proceed(page)
        until_held()
        click(page, "#close")
        see(page, ".background-job", "Stop web1: running")
    see(page, ".background-job", "Stop web1: done")

    with simulation.holding() as until_held:
        begin(page, "start", row("web1"))
        until_held()
        page = visit("admin")
        see(page, row("web1"), "stopped")
    see(page, row("web1"), "running")


def test_a_job_by_keyboard(admin, simulation):
    def press(*keys: str) -> None:
        ActionChains(admin).send_keys(*keys).perform()

    def tab_to(label: str) -> None:
        def reached() -> bool:
            press(Keys.TAB)
            return admin.switch_to.active_element.text == label

        until(admin, reached, f"the focus on {label}")

    find(admin, "#search").send_keys("web1")
    tab_to("web1")
    press(Keys.ENTER)
    find(admin, "#vm-name:focus")
    tab_to("Stop")
    press(Keys.ENTER)
    find(admin, "dialog[data-step=question]")
    assert texts(admin, ":focus") == ["Cancel"]
    press(Keys.ESCAPE)
    gone(admin, "dialog")
    assert texts(admin, ":focus") == ["Stop"]
    press(Keys.ENTER)
    find(admin, "dialog[data-step=question]")
    assert simulation.host_of("web1")
    ActionChains(admin).key_down(Keys.SHIFT).send_keys(Keys.TAB).key_up(Keys.SHIFT).perform()
    press(Keys.ENTER)
    finish(admin)
    assert not simulation.host_of("web1")
