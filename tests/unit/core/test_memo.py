"""Reads from the host are cached only within a block that changes nothing."""

from __future__ import annotations

from kvmha.core.memo import once_per_look, one_look
from kvmha.core.runner import Runner


def test_a_result_is_shared_by_all_runners_until_the_block_ends():
    calls = []
    read = once_per_look(lambda _runner, name: calls.append(name))
    with one_look():
        for name in ("a", "b", "a"):
            read(Runner(), name)
    assert calls == ["a", "b"]
    read(runner := Runner(), "a")
    read(runner, "a")
    assert calls == ["a", "b", "a", "a"]
