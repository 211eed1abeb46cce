"""The steps of a user on the page. Each waits until the page allows it."""

from __future__ import annotations

from collections.abc import Callable

from selenium.common.exceptions import (
    NoSuchElementException,
    StaleElementReferenceException,
    TimeoutException,
)
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.webdriver import WebDriver
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.select import Select
from selenium.webdriver.support.wait import WebDriverWait

SECONDS = 300  # other tests may fill the machine
_PASSING = (NoSuchElementException, StaleElementReferenceException)


def until(driver: WebDriver, holds: Callable[[], object], wanted: str):
    """Return the first true result of ``holds``; fail with the page's text."""
    try:
        return WebDriverWait(driver, SECONDS, 0.05, _PASSING).until(lambda _: holds())
    except TimeoutException:
        shown = driver.find_element(By.TAG_NAME, "body").text[-3000:]
        raise AssertionError(f"the page does not get {wanted}:\n{shown}") from None


def find(driver: WebDriver, selector: str) -> WebElement:
    return until(driver, lambda: driver.find_element(By.CSS_SELECTOR, selector), selector)


def texts(driver: WebDriver, selector: str) -> list[str]:
    """Return the text of each element that matches now."""
    script = "return [...document.querySelectorAll(arguments[0])].map(it => it.innerText)"
    return driver.execute_script(script, selector)


def see(driver: WebDriver, selector: str, text: str) -> None:
    wanted = f"{text!r} in {selector}"
    until(driver, lambda: any(text in it for it in texts(driver, selector)), wanted)


def gone(driver: WebDriver, selector: str) -> None:
    until(driver, lambda: not texts(driver, selector), f"rid of {selector}")


def click(driver: WebDriver, selector: str) -> None:
    find(driver, selector).click()


def row(name: str) -> str:
    """Return the selector of a VM, host, snapshot or backup in its table."""
    return f"[data-row='{name}']"


def begin(driver: WebDriver, action: str, within: str = "#actions", **fields: str | bool) -> None:
    """Open the dialog of ``action``, and fill in its form. True ticks a box."""
    click(driver, f"{within} [data-action='{action}']")
    fill(driver, **fields)


def fill(driver: WebDriver, **fields: str | bool) -> None:
    for option, value in fields.items():
        field = find(driver, f"#field-{option.replace('_', '-')}")
        if value is True:
            field.click()
        elif field.tag_name == "select":
            Select(field).select_by_value(value)
        else:
            field.send_keys(Keys.CONTROL, "a", Keys.NULL, value or Keys.BACKSPACE)


def proceed(driver: WebDriver, typed: str = "") -> None:
    """Agree to the question, which must be one for the word ``typed``, or for none."""
    step = find(driver, "dialog:is([data-step=question], [data-step=result])")
    assert step.get_attribute("data-step") == "question", step.text
    assert texts(driver, "#preview pre")
    assert bool(texts(driver, "#answer")) == bool(typed)
    if typed:
        assert not find(driver, "#proceed").is_enabled()
        find(driver, "#answer").send_keys(typed)
    click(driver, "#proceed")


def finish(driver: WebDriver) -> str:
    """Wait for the job to succeed, close its dialog, and return its result."""
    dialog = find(driver, "dialog:is([data-step=question], [data-step=result])")
    assert texts(driver, "#result[data-outcome=done]"), dialog.text
    text = find(driver, "#result").text
    click(driver, "#close")
    gone(driver, "dialog")
    return text
