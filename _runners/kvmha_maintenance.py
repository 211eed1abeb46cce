"""Planned work on a running cluster. ``minion`` names a node where the master has several."""

from collections.abc import Callable
from typing import Any

from kvmha.core.plan import Plan
from kvmha.master import system_vm_restart as vm_restart
from kvmha.master.system_salt_run import answer_of, is_for_people
from kvmha.salt_adapter.modules import ended, loadable, typed

__version__ = "0.1.0"
__virtualname__ = "kvmha"


def __virtual__():
    return loadable(__virtualname__, __version__)


@typed
def restart_vm(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    confirm: str = "",
    to: str = "",
    window: str = "",
    test: bool = False,
    minion: str = "",
) -> dict[str, Any]:
    """Shut the VM ``name`` down and start it again, so that it takes its pending changes.

    ``test=True`` shows what is interrupted. ``confirm`` is the VM's name, followed by those of the
    VMs that stop with it: ``db1,ap1``. ``to`` is the node to start on; default: where it runs.
    With ``window`` (``22:00-02:00``, the master's local time) the command waits until the restart
    fits into it. The exit status is 1 when it is refused, or the VM does not run afterwards.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.restart_vm web1 test=True
        salt-run kvmha.restart_vm web1 confirm=web1 to=ha-host2 window=22:00-23:00
    """
    options = {"vm": name, "to": to, "window": window, "confirm": confirm}
    return _job("restart_vm", vm_restart.apply, minion, test=test, **options)


def _job(
    function: str, job: Callable[..., dict[str, Any]], minion: str, **options: Any
) -> dict[str, Any]:
    """Run ``job``, which returns a plan; return that as data, for people as a text."""
    answer = answer_of(__opts__, job, None, minion, **options)
    status = ended(__context__, "changes" in answer)
    if "changes" not in answer or not is_for_people(__opts__, function):
        return status | answer
    return status | {"plan" if options["test"] else "done": Plan.from_dict(answer).text()}
