import gc
import logging

import pytest


@pytest.fixture(autouse=True)
def _warnings_only_to_caplog(caplog, monkeypatch):
    """Salt's handler would keep them, and print them when pytest has ended."""
    log = logging.getLogger("kvmha.unattended.network_wait")
    monkeypatch.setattr(log, "propagate", False)
    monkeypatch.setattr(log, "handlers", [caplog.handler])


@pytest.fixture(autouse=True)
def _without_garbage_collection():
    """The states of a search have no cycles, and the collector would walk them again and again."""
    gc.disable()
    yield
    gc.enable()
