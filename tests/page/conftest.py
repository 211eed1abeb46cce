"""The real Cockpit with the built page, in front of the simulated cluster, and its users."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest
from selenium.webdriver.remote.webdriver import WebDriver

from lab import cockpit
from tests.page import browser
from tests.page.simulation import Simulation, serving
from tests.support.chromium import chromium

Visit = Callable[..., WebDriver]


@pytest.fixture(scope="session")
def _served() -> Iterator[Simulation]:
    cockpit.build_page()
    with serving() as simulation:
        yield simulation


@pytest.fixture(scope="session")
def _driver_of(tmp_path_factory) -> Iterator[Callable[[str], WebDriver]]:
    """Return a function that gives each user a browser, which lasts for all tests."""
    with ExitStack() as stack:
        yield functools.cache(
            lambda user: stack.enter_context(chromium(tmp_path_factory.mktemp(user)))
        )


@pytest.fixture
def simulation(_served) -> Simulation:
    """Return the cluster as deployed. The last known state stays if no test has changed it."""
    _served.reset()
    return _served


@pytest.fixture
def visit(simulation, _driver_of) -> Iterator[Visit]:
    """Return ``visit(user, place)``, which returns that user's driver, in the page's frame."""
    drivers: dict[str, WebDriver] = {}

    def enter(user: str, place: str = "/kvmha") -> WebDriver:
        if user not in drivers:
            drivers[user] = _driver_of(user)
            drivers[user].set_window_size(1400, 900)
            drivers[user].get_log("browser")  # that of earlier tests
        browser.enter(drivers[user], simulation.server.login, user, place)
        return drivers[user]

    yield enter
    for driver in drivers.values():
        browser.leave(driver)


@pytest.fixture
def admin(visit) -> WebDriver:
    return visit("admin")


@pytest.fixture
def operator(visit) -> WebDriver:
    """Return the driver of the operator of web1."""
    return visit("operator")


@pytest.fixture
def viewer(visit) -> WebDriver:
    return visit("viewer")


@pytest.fixture
def stranger(visit) -> WebDriver:
    """Return the driver of a user without a role."""
    return visit("stranger")
