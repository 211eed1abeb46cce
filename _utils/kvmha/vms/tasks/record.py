"""The record of a task, which all nodes can read."""

from __future__ import annotations

from dataclasses import dataclass

BACKUP, PROOF, RESTORE, IMPORT = "backup", "proof", "restore", "import"
MERGE, DISK_MOVE = "merge", "disk move"
RUNNING, DONE, FAILED, CANCELLED = "running", "done", "failed", "cancelled"


@dataclass(frozen=True)
class Record:
    """The latest task of its ``kind`` on ``vm``, at ``percent`` of its ``stage``.

    ``subject`` is the backup, snapshot or disk that it is about. ``outcome`` is its result or its
    error. Times are epoch seconds.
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
