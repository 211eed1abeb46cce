"""Take the manual's picture of the page: ``python -m tests.page.picture``."""

from __future__ import annotations

from tempfile import TemporaryDirectory

from lab import cockpit
from lab.model import CHECKOUT
from tests.page import browser
from tests.page.simulation import serving
from tests.page.steps import find, row, until
from tests.support.chromium import chromium


def main() -> None:
    cockpit.build_page()
    with serving() as simulation, TemporaryDirectory() as profile, chromium(profile) as driver:
        driver.set_window_size(1440, 1060)
        browser.enter(driver, simulation.server.login, "admin")
        find(driver, row("web1"))
        loaded = "return document.fonts.status == 'loaded'"
        until(driver, lambda: driver.execute_script(loaded), "its fonts")
        driver.save_screenshot(CHECKOUT / "docs/how-to/pictures/page.png")


if __name__ == "__main__":
    main()
