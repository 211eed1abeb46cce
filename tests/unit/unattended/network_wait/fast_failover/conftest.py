import gc

import pytest


@pytest.fixture(autouse=True)
def _without_garbage_collection():
    """The states of a search have no cycles, and the collector would walk them again and again."""
    gc.disable()
    yield
    gc.enable()
