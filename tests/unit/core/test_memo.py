"""Reads from the host are cached only within a block that changes nothing."""

from __future__ import annotations

from kvmha.core.memo import cached_query, query_cache
from kvmha.core.runner import Runner


def test_a_result_is_shared_by_all_runners_until_the_block_ends():
    calls = []
    read = cached_query(lambda _runner, name: calls.append(name))
    with query_cache():
        for name in ("a", "b", "a"):
            read(Runner(), name)
    assert calls == ["a", "b"]
    read(runner := Runner(), "a")
    read(runner, "a")
    assert calls == ["a", "b", "a", "a"]
