"""The long run: one lab for the whole breadth of the vocabulary, deployed once for all tests."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import nullcontext

import pytest

from lab.api import Lab
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.long import storage_site
from tests.long.base import deployed

PILLAR = CHECKOUT / "pillar/examples/lab_breadth.sls"


@pytest.fixture(scope="session")
def breadth() -> Iterator[Story]:
    """Yield a cluster of three nodes that has everything ``lab_breadth.sls`` says.

    ``KVMHA_LAB`` names a lab that is up and deployed, and that stays up.
    """
    given = os.environ.get("KVMHA_LAB")
    lab = Lab(given or "breadth")
    story = Story(lab)
    with nullcontext() if given else lab:
        if not given:
            lab.up(nodes=3, image="prepared", salt="3008", pillar=PILLAR, bmc=True)
            story.deploy()
        with story.watched():
            yield story


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Story]:
    """Yield the cluster of ``storage_site``; ``KVMHA_LAB`` names a lab that has it."""
    if given := os.environ.get("KVMHA_LAB"):
        yield Story(Lab(given))
        return
    folder = tmp_path_factory.mktemp("pillar")
    with deployed("storage", storage_site.pillar(), folder, mem=storage_site.MEMORY) as story:
        yield story
