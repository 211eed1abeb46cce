"""Notice a VM's name where a runner function expects something else.

Only the pillar shows that a word is a VM, and compiling it is slow. So a call waits here until
its function has loaded the pillar anyway, and passes that to ``check``.
"""

from __future__ import annotations

import inspect
import re
import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from itertools import takewhile
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import is_selector, names_in
from kvmha.model.cluster import ClusterSpec

_NAMES_NO_VM = ("check_filesystem", "drill", "init")  # their ``name`` is that of something else
_FOR_A_VM = {
    "adopt": "adopt_vm",
    "backup": "backup_vm",
    "backups": "vm_backups",
    "restore": "restore_vm",
    "start": "start_vm",
    "status": "vms",
    "stop": "stop_vm",
    "watch": "vms",
}
# These would succeed without doing anything for the misplaced VM, so they are refused.
_LEFT_UNDONE = {
    "backup": "no disk of {} was saved",
    "snapshot_vm": "no snapshot of {} was taken",
    "start_vm": "{} was not started",
}
_LIKE_NAMES = re.compile(r"[A-Za-z*][\w.,:*?-]*")
_current: ContextVar[Call | None] = ContextVar("call", default=None)


@dataclass
class Call:
    """A call of the runner's ``function``; ``misplaced`` are the VMs that ``check`` has found."""

    function: str
    signature: inspect.Signature
    args: Sequence[Any]
    kwargs: Mapping[str, Any]
    misplaced: list[str] = field(default_factory=list)
    is_checked: bool = False

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Make this the call that ``check`` looks at."""
        token = _current.set(self)
        try:
            yield
        finally:
            _current.reset(token)

    def refuse_several(self, given: Mapping[str, Any]) -> None:
        """Raise KvmhaError if a function for one VM is ``given`` a list or a selector."""
        word = given.get(self._vm.name, "") if self._vm and self._vm.annotation is str else ""
        if "," in word or is_selector(word):
            hint = f"run it for each VM that this lists: salt-run kvmha.vms {shlex.quote(word)}"
            raise KvmhaError(f"kvmha.{self.function} takes one VM, not {word!r}", hint=hint)

    def guesses(self) -> list[str]:
        """Return advice after a failure without the pillar, if the positional arguments are wrong.

        They are not to blame if each went to a text of its own, other than ``minion``.
        """
        taken = [*self.signature.parameters.values()][1 if self._vm else 0 : len(self.args)]
        are_texts = all(it.annotation is str for it in taken)
        if are_texts and {"minion", *self.kwargs}.isdisjoint(it.name for it in taken):
            return []
        words = list(takewhile(_LIKE_NAMES.fullmatch, self._suspects))
        return [printable.line(f"if you meant VMs: {self._advice(words)}")] if words else []

    def explained(self, answer: Any) -> Any:
        """Return ``answer`` with a problem or a warning about the misplaced VMs, if any."""
        if not isinstance(answer, dict):
            return answer
        lines = []
        if self.misplaced:
            lines = [str(KvmhaError(self._text(), hint=self._advice(self.misplaced)))]
        elif answer.get("retcode") and not self.is_checked and self._place == "minion":
            lines = self.guesses()
        key = "problems" if answer.get("retcode") else "warnings"
        return answer | {key: [*answer.get(key, ()), *lines]} if lines else answer

    def check(self, load: Callable[[], ClusterSpec]) -> None:
        """Find the misplaced VMs; raise KvmhaError if one is to confirm work on the cluster."""
        self.is_checked = True
        if not self._suspects:
            return
        try:
            cluster = load()
        except KvmhaError:
            return  # the function reports that, if it needs the pillar
        vms = {vm.name for vm in cluster.vms} - {it.name for it in cluster.storage.filesystems}
        vms -= {cluster.cluster.name, *(node.name for node in cluster.nodes)}

        def names_vms(word: str) -> bool:
            return " " not in word and any(it in vms or is_selector(it) for it in names_in(word))

        words = list(takewhile(names_vms, self._suspects))
        if words and self._place == "confirm" and not self._vm:
            text = f"kvmha.{self.function} is for the whole cluster, not for {', '.join(words)}"
            raise KvmhaError(f"{text}; nothing was changed", hint=self._advice(words))
        self.misplaced = words
        if not any(map(is_selector, self._own)):  # else ``selects`` decides
            self.refuse_undone()

    def refuse_undone(self) -> None:
        """Raise Refused if the function's success would hide that a VM was left out."""
        if self.misplaced and self.function in _LEFT_UNDONE:
            text, words = self._text(), self.misplaced
            self.misplaced = []  # the error tells it
            meant = f"if that was meant, write {self._place}={words[0]}"
            raise Refused(f"{text}; nothing was changed; {meant}", hint=self._advice(words))

    def _text(self) -> str:
        undone = _LEFT_UNDONE.get(self.function, "the command was not applied to {}")
        read = f"{self.misplaced[0]} was read as the argument {self._place}"
        return f"{undone.format(', '.join(self.misplaced))}: {read}"

    @property
    def _vm(self) -> inspect.Parameter | None:
        """The first parameter, if it is for VMs."""
        first = next(iter(self.signature.parameters.values()), None)
        is_vm = first and first.name in ("name", "vm") and self.function not in _NAMES_NO_VM
        return first if is_vm else None

    @property
    def _own(self) -> list[str]:
        """The VMs that are in their proper place."""
        first = self.args[0] if self._vm and self.args else ""
        return names_in([*map(str, first)] if isinstance(first, list) else str(first))

    @property
    def _place(self) -> str:
        """The parameter that receives the first of the other positional arguments."""
        return [*self.signature.parameters, ""][1 if self._vm else 0]

    @property
    def _suspects(self) -> list[str]:
        """The other positional arguments, unless they begin with a proper use of a VM's name."""
        rest = self.args[1:] if self._vm else self.args
        words = list(takewhile(lambda it: isinstance(it, str), rest))
        if not (words and self._vm):
            return words
        is_repeated = not {*self._own}.isdisjoint(names_in(words[0]))
        is_copy = self._place == "to" and self._vm.annotation is str
        return [] if is_repeated or is_copy else words

    def _advice(self, words: Sequence[str]) -> str:
        """Return the command that was probably meant. A preview stays a preview."""
        if not self._vm:
            if self.function in ("deploy", "plan"):
                return _command(self.function, [f"name={','.join(words)}"], self.kwargs)
            if self.function not in _FOR_A_VM:
                return f"kvmha.{self.function} takes no VM; see salt-run -d kvmha.{self.function}"
            kept = {key: it for key, it in self.kwargs.items() if key in ("test", "minion")}
            return _command(_FOR_A_VM[self.function], [",".join(words)], kept)
        if self._vm.annotation is str:
            return f"kvmha.{self.function} takes one VM; run it once for each"
        args = [",".join([*self._own, *words]), *self.args[1 + len(words) :]]
        return f"separate them by commas: {_command(self.function, args, self.kwargs)}"


def check(load: Callable[[], ClusterSpec]) -> None:
    """Check the call that is being watched, if there is one: see ``Call.check``."""
    if call := _current.get():
        call.check(load)


def selects(vms: Sequence[str]) -> None:
    """Tell the watched call the ``vms`` of its selectors: to repeat one of them is no mistake."""
    if call := _current.get():
        if call.misplaced and {*vms} & {*names_in(call.misplaced[0])}:
            call.misplaced = []
        call.refuse_undone()


def _command(function: str, args: Sequence[Any], kwargs: Mapping[str, Any]) -> str:
    named = (f"{key}={value}" for key, value in kwargs.items())
    return shlex.join(["salt-run", f"kvmha.{function}", *map(str, args), *named])
