"""The record of a long-running task on a VM, such as a backup, which all nodes can read."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from kvmha.core.errors import KvmhaError, Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import is_vm_resource, vm_name_of
from kvmha.core.plan import DEPLOY, Plan
from kvmha.stack.history.caller import started_by

# A "proof" is a restore test: it boots a backup without a network.
BACKUP, PROOF, RESTORE, IMPORT = "backup", "proof", "restore", "import"
MERGE, DISK_MOVE, ADOPTION = "merge", "disk move", "adoption"
INSTALLATION, CLONE = "installation", "clone"
KINDS = (BACKUP, PROOF, RESTORE, IMPORT, MERGE, DISK_MOVE, ADOPTION, INSTALLATION, CLONE)
GIVING_WAY = (BACKUP, PROOF)  # other jobs cancel these; the schedule repeats them
RUNNING, DONE, FAILED, CANCELLED = "running", "done", "failed", "cancelled"
INTERRUPTED = "interrupted"  # never stored: the process was killed, or its host has failed
_CODE = "[VM_BUSY]"


class Busy(Refused):
    """Another job has locked the VM."""

    def __str__(self) -> str:
        return f"{super().__str__()} {_CODE}"


@immutable
class TaskRecord:
    """The state and progress of the latest task of one ``kind`` (such as a backup) on a VM.

    ``percent`` is the progress of the current ``stage``. ``subject`` is the backup, snapshot or
    disk concerned. ``outcome`` is the result or the error. Times are epoch seconds.
    """

    vm: str
    kind: str
    node: str
    began: float
    subject: str = ""
    state: str = RUNNING
    stage: str = ""
    percent: int = 0
    ended: float = 0.0
    outcome: str = ""
    user: str = ""

    @property
    def job(self) -> str:
        """The task's name in the VM's lock file: "a backup on ha-host1"."""
        return f"{_with_article(self.kind)} on {self.node}"

    @property
    def next_step(self) -> str:
        """The advice on how to continue after this task was interrupted."""
        steps = {
            BACKUP: f"to repeat it: salt-run kvmha.backup_vm {self.vm}",
            PROOF: f"to repeat it: salt-run kvmha.prove_backup {self.vm}",
            MERGE: f"to finish it: salt-run kvmha.delete_snapshot {self.vm} {self.subject} "
            f"confirm={self.vm}",
            DISK_MOVE: f"to finish it: {DEPLOY}",
            INSTALLATION: f"to finish it: {DEPLOY}",
            CLONE: f"repeat its command, or give it up: salt-run kvmha.cancel {self.vm}",
        }
        return steps.get(self.kind, "to finish it, repeat its command")


def is_task(job: str) -> bool:
    """Return True if the lock holder ``job`` is a long-running task, which can be cancelled."""
    return job.partition(" on ")[0] in map(_with_article, KINDS)


def gives_way(job: str) -> bool:
    """Return True if ``job`` is a backup or restore test, which other jobs may cancel."""
    return job.partition(" on ")[0] in map(_with_article, GIVING_WAY)


def is_blocking(job: str) -> bool:
    """Return True if ``job`` is a long-running task that other jobs do not cancel."""
    return is_task(job) and not gives_way(job)


def is_installation(job: str) -> bool:
    """Return True if the lock holder ``job`` is the VM's installation."""
    return job.partition(" on ")[0] == _with_article(INSTALLATION)


def cancellation(vm: str, job: str) -> str:
    """Return the preview's line for the cancellation of ``job``."""
    return f"{vm} is busy with {job}, which is cancelled"


def busy(vm: str, job: str, user: str = "") -> Busy:
    """Return the error for a VM that ``job`` has locked."""
    hint = "repeat the command when that has finished"
    if is_task(job):
        hint = f"wait for it: salt-run kvmha.tasks {vm}; or end it: salt-run kvmha.cancel {vm}"
    return Busy(f"{vm} is busy with {started_by(job, user)}", hint=hint)


def is_busy(error: KvmhaError) -> bool:
    """Return True if ``error`` has the code of ``Busy``: those of nodes arrive without a class."""
    return any(line.endswith(_CODE) for line in str(error).splitlines())


def _with_article(kind: str) -> str:
    return f"{'an' if kind in (IMPORT, ADOPTION, INSTALLATION) else 'a'} {kind}"


def under_tasks(plan: Plan, job_of: Callable[[str], str]) -> Iterator[Problem]:
    """Yield a problem for each busy VM that ``plan`` would start, stop or move.

    A VM is busy while it is locked by a long-running task other than a backup or restore test.
    ``job_of`` takes a VM's name, and returns the holder of its lock.
    """
    placed = (name for name, (_, after) in plan.placement.items() if after)
    for vm in sorted({*plan.interrupted, *(vm_name_of(it) for it in placed if is_vm_resource(it))}):
        if is_blocking(job := job_of(vm)):
            error = busy(vm, job)
            text = f"{error.message}, and these changes would start, stop or move it"
            yield Problem("", text, error.hint, "VM_BUSY")
