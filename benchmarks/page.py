"""The time to the first picture of the page for Cockpit, and what open tabs cost the cluster."""
# ruff: noqa: PLC0415 - the other benchmarks need neither a browser nor the simulation

from __future__ import annotations

import subprocess
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from importlib import import_module
from statistics import median
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any

from benchmarks.figures import table
from lab import LabError, cockpit

if TYPE_CHECKING:
    from selenium.webdriver.remote.webdriver import WebDriver

Simulation = Any  # of tests.page.simulation, which is not typed

OWN, UNKNOWN = "Cockpit's Overview", "cluster, no last known state"
# The place of each view, and an element of its first picture.
VIEWS = {
    OWN: ("/system", ".system-usage"),
    UNKNOWN: ("/kvmha", "#hosts [data-row]"),
    "cluster, last known state": ("/kvmha", "#hosts [data-row]"),
    "VMs, last known state": ("/kvmha#/vms", "#vms [data-row]"),
}
_STREAMS, _WINDOW = (1, 10), 50  # seconds
# Runs in each new document. The second animation frame comes after the element has been painted.
_STOPWATCH = """if (window === top) {
  const look = () => {
    const shown = document.querySelector(`iframe[name="cockpit1:localhost${location.pathname}"]`)
    if (shown?.contentDocument?.querySelector('%s')?.offsetParent)
      requestAnimationFrame(() => { window.firstPicture = performance.now() / 1000 })
    else requestAnimationFrame(look)
  }
  look()
}"""


@dataclass
class Measured:
    """The ``seconds`` of each run by number of VMs and view; ``looks`` by number of streams."""

    seconds: dict[int, dict[str, list[float]]] = field(default_factory=dict)
    looks: dict[int, int] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return vars(self)


def measure(results: Measured, sizes: Sequence[int], runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``. The first round fills the browser's cache, and does not count."""
    from tests.page import browser
    from tests.support.chromium import chromium

    serving = import_module("tests.page.simulation").serving
    cockpit.build_page()
    with serving() as simulation, TemporaryDirectory() as profile, chromium(profile) as driver:
        driver.set_window_size(1400, 900)
        for vms in sizes:
            simulation.reset(vms)
            seconds = results.seconds[vms] = defaultdict(list)
            for run in range(runs + 1):
                say(f"{vms} VMs: round {run} of {runs}")
                for view, (place, element) in VIEWS.items():
                    browser.leave(driver)
                    simulation.until_idle()
                    if view == UNKNOWN:
                        simulation.forget()
                    browser.enter(driver, simulation.server.login, "viewer", "/system")  # logs in
                    browser.leave(driver)
                    taken = _first_picture(driver, simulation, place, element)
                    seconds[view] += [taken] if run else []
            browser.leave(driver)
        for streams in _STREAMS:
            say(f"open streams: {streams}")
            results.looks[streams] = _looks(simulation, streams)


def _first_picture(driver: WebDriver, simulation: Simulation, place: str, element: str) -> float:
    from selenium.webdriver.support.wait import WebDriverWait

    source = {"source": _STOPWATCH % element}
    script = driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", source)
    driver.get(f"http://127.0.0.1:{simulation.server.login.port}{place}")
    read = "return window.firstPicture"
    seconds = WebDriverWait(driver, 300).until(lambda it: it.execute_script(read), place)
    driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)
    return float(seconds)


def _looks(simulation: Simulation, streams: int) -> int:
    """Count the looks at the cluster while ``streams`` commands run as the page runs them."""
    simulation.reset()
    simulation.forget()
    argv = [*simulation.server.words("viewer"), "kvmha", "overview", "--json-lines"]
    with ExitStack() as stack:
        readers = [
            stack.enter_context(subprocess.Popen(argv, stdout=subprocess.PIPE))
            for _ in range(streams)
        ]
        time.sleep(_WINDOW)
        if any(it.poll() is not None for it in readers):
            raise LabError("a stream has ended", "see its error above")
        return len(simulation.calls())


def text(results: Measured) -> str:
    """Return the tables."""
    rows = [
        (str(vms), view, f"{median(each):.2f}", f"{median(each) / median(views[OWN]):.2f}")
        for vms, views in results.seconds.items()
        for view, each in views.items()
        if each
    ]
    looks = [(str(streams), str(count)) for streams, count in results.looks.items()]
    return "\n\n".join(
        [
            table(("VMs", "First picture of", "Seconds", "Ratio"), rows),
            table(("Open streams", f"Looks at the cluster in {_WINDOW} s"), looks),
        ]
    )
