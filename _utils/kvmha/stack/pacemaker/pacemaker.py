"""Reading the cluster's state and its CIB, and waiting for it to settle."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.pacemaker import format_crm_mon, live_cib
from kvmha.stack.pacemaker.live_cib import NOT_CONNECTED as NOT_CONNECTED  # noqa: PLC0414
from kvmha.stack.pacemaker.live_cib import NOT_RUNNING_HERE as NOT_RUNNING_HERE  # noqa: PLC0414
from kvmha.stack.pacemaker.live_cib import query as query  # noqa: PLC0414
from kvmha.stack.pacemaker.live_cib import require_cib as require_cib  # noqa: PLC0414
from kvmha.stack.pacemaker.verify import find_faults

LOG = "/var/log/pacemaker/pacemaker.log"
# Exit code of Pacemaker's tools (crm_exit_t, results.h).
_NO_INPUT = 66  # what crm_verify says when it cannot ask for the CIB


def settle(
    runner: Runner, seconds: float, on_progress: Callable[[str], None] = lambda _: None
) -> None:
    """Wait until the cluster has nothing left to do; raise TimedOut with what it is still at.

    ``on_progress`` gets a line whenever that changes.
    """
    last = ""

    def missing() -> str:
        nonlocal last
        now = pending(runner)
        if now and now != last:
            on_progress(now)
        last = now
        return now

    eventually(missing, timeout=seconds, interval=0.5)


def pending(runner: Runner) -> str:
    """Wait some seconds for the cluster to come to rest; return what it is still at."""
    done = runner.run(["crm_resource", "--wait", "--timeout=5s"], ok=None, timeout=60)
    at = [line.strip().lstrip("* ") for line in done.output.splitlines() if "\t" in line]
    # An action that has begun: Pacemaker 2.1.5 does not wait for it, and 3.0 does not name it.
    if done.returncode == 0 or (done.returncode == live_cib.TIMED_OUT and not at):
        at = [f"{name} {item['state']}" for name, item in status(runner)["transitions"].items()]
    if done.returncode == 0 and not at:
        return ""
    return f"the cluster still has pending actions: {'; '.join(at) or done.output.strip()}"


def _env(cib_file: str | None) -> Mapping[str, str] | None:
    return {"CIB_file": cib_file} if cib_file else None


def status(
    runner: Runner, cib_file: str | None = None, *, timeout: float = 60.0
) -> format_crm_mon.ClusterState:
    """Return the state of the cluster, from one ``crm_mon``; see ``crm_mon.parse``."""
    argv = ["crm_mon", "--one-shot", "--inactive", "--output-as=xml"]
    done = runner.attempt(argv, ok=(0, *NOT_CONNECTED), timeout=timeout, env=_env(cib_file))
    if done is None or done.returncode in NOT_CONNECTED:
        return format_crm_mon.NOT_RUNNING.copy()
    return format_crm_mon.parse(done.stdout)


def verify(runner: Runner, cib_file: str | None = None) -> list[str]:
    """Return the errors that ``crm_verify`` finds in the CIB in use; empty means none."""
    if cib_file:
        return find_faults(runner, ["--xml-file", cib_file])
    try:
        return find_faults(runner, ["--live-check"])
    except CommandFailed as error:
        if error.returncode in (*NOT_CONNECTED, _NO_INPUT):
            return [NOT_RUNNING_HERE]
        raise
