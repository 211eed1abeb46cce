"""Two that apply plans and a third that writes all the time: nothing of anybody is lost."""

from __future__ import annotations

import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from kvmha.stack.pacemaker import pacemaker
from tests.support import race
from tests.support.real.cluster_of_one import Inside, started

ROUNDS = 8


@pytest.fixture(scope="module")
def node():
    with started() as pid:
        Inside(pid).run(["crm_attribute", "--name=stonith-enabled", "--update=false"])
        yield lambda: race.counting(Inside)(pid)


def write(runner, over):
    """Change the CIB as any tool does until ``over``; return how often.

    It pauses for as long as its last change took: on a busy machine the appliers are slower too.
    """
    written, pause = 0, 0.0
    while not over.wait(pause):
        began = time.monotonic()
        runner.run(["crm_attribute", f"--name={race.WRITER}-{written}", f"--update={written}"])
        pause = time.monotonic() - began
        written += 1
    return written


def test_appliers_and_a_writer_at_once_all_succeed_and_nothing_is_lost(node):
    before = configuration(node())
    over = threading.Event()
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write, node(), over)
        appliers = {who: pool.submit(race.apply, node(), who, ROUNDS) for who in ("a", "b")}
        try:
            results = {who: result.result() for who, result in appliers.items()}
        finally:
            over.set()
        written = writer.result()
    for who, result in results.items():
        seconds = result["ended"] - result["began"]
        print(
            f"{who}: {seconds:.0f} s, planned again {sum(result['again'])} times: {result['again']}"
        )
    print(f"the writer wrote {written} times")
    assert race.missing(pacemaker.query(node()), appliers, ROUNDS, written) == []
    assert sum(sum(result["again"]) for result in results.values()) > 0, "there was no race"
    for argv in race.CLEANING:
        node().run(argv)
    assert configuration(node()) == before


def configuration(runner):
    return runner.run(["cibadmin", "--query", "--scope", "configuration"]).stdout
