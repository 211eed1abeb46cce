"""Entering a page of Cockpit as a user. The lab's test and a benchmark use this too."""

from __future__ import annotations

from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webdriver import WebDriver
from selenium.webdriver.support import expected_conditions as expected
from selenium.webdriver.support.wait import WebDriverWait

from lab.cockpit import Login


def enter(driver: WebDriver, login: Login, user: str, place: str = "/kvmha") -> None:
    """Load ``place``, such as ``/kvmha#/vms``, afresh, and switch to its frame.

    Fills in the login form if it appears: a session ends some seconds after its last tab.
    """
    page = place.partition("#")[0]
    name = expected.element_to_be_clickable((By.ID, "login-user-input"))
    frame = expected.frame_to_be_available_and_switch_to_it(
        (By.CSS_SELECTOR, f"iframe[name='cockpit1:localhost{page}'][data-loaded]")
    )
    wait, failure = WebDriverWait(driver, 300, poll_frequency=0.02), f"{user} does not get {page}"
    driver.get("about:blank")
    driver.get(f"http://127.0.0.1:{login.port}{place}")
    if wait.until(expected.any_of(frame, name), failure) is not True:
        driver.find_element(By.ID, "login-user-input").send_keys(user)
        driver.find_element(By.ID, "login-password-input").send_keys(login.password)
        driver.find_element(By.ID, "login-button").click()
        wait.until(frame, failure)


def leave(driver: WebDriver) -> None:
    """Close all pages, and keep one empty tab."""
    first, *others = driver.window_handles
    for handle in others:
        driver.switch_to.window(handle)
        driver.close()
    driver.switch_to.window(first)
    driver.get("about:blank")
