"""One job at a time, between real processes."""

from __future__ import annotations

import multiprocessing
import signal

import pytest

from kvmha.core.errors import Refused
from kvmha.jobs import lock
from kvmha.stack.pillar import load


def test_a_second_job_is_refused_until_the_first_is_killed(make_master, spec, example, changed):
    master, processes = make_master(None, {}), multiprocessing.get_context("fork")
    locked = processes.Event()

    def first() -> None:
        lock.acquire(master, spec, "a deployment")
        lock.acquire(master, spec, "a part of it")
        locked.set()
        signal.pause()

    job = processes.Process(target=first)
    job.start()
    try:
        assert locked.wait(120)
        with pytest.raises(Refused, match=rf"busy with a deployment since .* \(PID {job.pid}\)"):
            lock.acquire(master, spec, "a drill")
        lock.acquire(master, load(changed(example("lab"), {"cluster.name": "beta"})), "a drill")
    finally:
        job.kill()
        job.join()
    lock.acquire(master, spec, "a drill")
    lock.release()
