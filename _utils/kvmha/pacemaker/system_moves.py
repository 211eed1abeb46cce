"""A change of the CIB that moves VMs, each to the target that its plan has named."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core.plan import Placement
from kvmha.core.runner import Runner
from kvmha.pacemaker import steering
from kvmha.pacemaker import system as pacemaker


def begin(
    runner: Runner,
    placement: Mapping[str, Placement],
    change: Callable[[Any], None] = lambda _: None,
) -> None:
    """Have ``change`` edit the CIB's root, and write the targets of ``placement`` with it."""

    def edit(root: Any) -> None:
        change(root)
        steering.keep_targets(root, placement, time.time())

    pacemaker.edit(runner, edit)


def finish(
    runner: Runner, seconds: float, on_progress: Callable[[str], None] = lambda _: None
) -> None:
    """Wait as ``pacemaker.settle`` does, and delete the targets.

    After an error the VMs may still be on their way, so their targets stay.
    """
    pacemaker.settle(runner, seconds, on_progress)
    pacemaker.edit(runner, steering.forget_targets)
