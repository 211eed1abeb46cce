"""The lab's nodes move from a crowded processor to another."""

from __future__ import annotations

import os
import subprocess

from lab import processors
from tests.support.check_all import check_all


@check_all(
    ("places", "idle", "move"),
    {
        "two busy neighbours": ({7: 0, 8: 1, 9: 1}, {0: 0.7, 1: 0}, (8, 0)),
        "all busy take turns": ({9: 1, 7: 0, 8: 1}, {0: 0, 1: 0}, (9, 0)),
        "a busy node is alone": ({7: 0, 8: 1, 9: 1}, {0: 0, 1: 0.7}, None),
        "two rest": ({7: 0, 8: 1, 9: 1, 50: 0}, {0: 0.7, 1: 0}, (8, 0)),
        "two busy pairs": ({7: 0, 8: 1, 9: 1, 50: 0}, {0: 0, 1: 0}, None),
        "the only node": ({7: 0}, {0: 0, 1: 1}, None),
        "the only processor": ({7: 0, 8: 0}, {0: 0}, None),
    },
)
def test_the_next_move(places, idle, move):
    assert processors.next_move(places, idle) == move


def test_a_node_moves_with_its_programs_and_nothing_else_does():
    ours, pipes = os.sched_getaffinity(0), {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    argv = ["sh", "-c", "sh -c 'echo $$; cat'; true"]
    with subprocess.Popen(argv, start_new_session=True, **pipes) as node:
        program = int(node.stdout.readline())
        processors.pin(node.pid, max(ours))
        assert os.sched_getaffinity(node.pid) == os.sched_getaffinity(program) == {max(ours)}
    assert os.sched_getaffinity(0) == ours
