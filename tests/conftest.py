"""What tests of several areas share."""

from __future__ import annotations

import copy
import functools
import re
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from hypothesis import settings
from saltfactories.plugins.event_listener import EventListener

from kvmha.core import files
from kvmha.jobs import lock

ROOT = Path(__file__).parent.parent

# The same examples in each run; ``--hypothesis-profile default`` draws new ones.
settings.register_profile("seeded", derandomize=True, deadline=None)
settings.load_profile("seeded")


def slow(*values: object) -> Any:
    """Return a case for ``parametrize`` that is left to ``./check --long``."""
    return pytest.param(*values, marks=pytest.mark.slow)


def pytest_configure() -> None:
    """Let the programs that tests start receive SIGINT.

    A script's background job begins with it ignored. Children inherit that, but not a handler.
    """
    if signal.getsignal(signal.SIGINT) == signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.fixture
def append_only(monkeypatch):
    """Clear the flags that the test sets, so that its folders can be deleted."""
    folders, real = set(), files.set_append_only
    monkeypatch.setattr(files, "set_append_only", lambda *it: folders.add(it[0]) or real(*it))
    yield
    for folder in folders:
        if Path(folder).is_dir() and not Path(folder).is_symlink():
            real(folder, False)


@pytest.fixture(autouse=True)
def _no_ticket() -> Iterator[None]:
    """Begin and end without a place in the queue: a command keeps it until its process ends."""
    lock.release()
    yield
    lock.release()


@pytest.fixture(scope="session", autouse=True)
def _small_reserve() -> Iterator[None]:
    """Let no job need 3 % of this machine's disk; a test's own small filesystem keeps its 3 %."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("kvmha.stack.host.room._LARGEST_RESERVE", 32 * 2**20)
        yield


@pytest.fixture(scope="session")
def event_listener() -> Iterator[EventListener]:
    """Hear the events of the Salt masters that tests start: on loopback, not on every address."""
    listener = EventListener()
    listener.host = "127.0.0.1"
    listener.address = f"tcp://{listener.host}:{listener.port}"
    with listener:
        yield listener


@pytest.fixture(scope="session")
def example() -> Callable[[str], dict[str, Any]]:
    """Return a function that reads ``pillar/examples/<name>.sls`` below its key ``kvmha``."""

    @functools.cache
    def read(name: str) -> dict[str, Any]:
        text = (ROOT / "pillar" / "examples" / f"{name}.sls").read_text(encoding="utf-8")
        return yaml.safe_load(text)["kvmha"]

    return lambda name: copy.deepcopy(read(name))


@pytest.fixture(scope="session")
def changed() -> Callable[[dict[str, Any], dict[str, Any]], dict[str, Any]]:
    """Return a function that copies a pillar and sets values at places such as ``nodes[2].id``.

    None takes a value out; the index behind a list's last item adds one.
    """

    def change(data: dict[str, Any], changes: dict[str, Any]) -> dict[str, Any]:
        data = copy.deepcopy(data)
        for place, value in changes.items():
            *above, last = (
                int(step) if step.isdigit() else step for step in re.findall(r"[^.\[\]]+", place)
            )
            inner: Any = data
            for step in above:
                inner = inner.setdefault(step, {}) if isinstance(inner, dict) else inner[step]
            if value is None:
                del inner[last]
            elif isinstance(inner, list) and last == len(inner):
                inner.append(value)
            else:
                inner[last] = value
        return data

    return change


@pytest.fixture(scope="session")
def pillar_of(
    example: Callable[[str], dict[str, Any]],
    changed: Callable[[dict[str, Any], dict[str, Any]], dict[str, Any]],
) -> Callable[[dict[str, Any]], dict[str, Any]]:
    """Return a function that reads a case's pillar: all below ``kvmha``, or a changed example."""

    def read(case: dict[str, Any]) -> dict[str, Any]:
        if "kvmha" in case:
            return case["kvmha"]
        return changed(example(case["example"]), case.get("changed", {}))

    return read
