"""Who asks over the network names no file of a host: a daemon would open it as root.

Every argument of every public function gets the path of a file, from a daemon and from the Salt
commands of the host itself.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from tests.conftest import slow
from tests.salt.conftest import MASTER
from tests.salt.test_public_functions import RUNNER, Function, document, functions, trial

REFUSED = "file paths are accepted only in local calls"
NO_TEXT = " must be a string"  # a list with the file's name
# What arguments are called that name a file. Others are tried all the same.
FILES = {"path", "*paths", "cib_file", "xml", "junit", "screenshot"}
# Arguments that never name a thing.
CONSENT = {"spec", "expect", "confirm", "test"}
FOREIGN = "root:PLANTED:19000:0:99999:7:::\nPLANTED\n\t- PLANTED: {PLANTED\n"


def words_with(function: Function, argument: str, value: str) -> list[str]:
    """Return the call that the docstring of a function shows, with one argument replaced."""
    named = {}
    for place, text in enumerate(function.words):
        key, is_named, given = text.partition("=")
        named |= {key: given} if is_named else {function.arguments[place]: text}
    rest = [f"{key}={given}" for key, given in named.items() if key not in {argument, "*paths"}]
    return [*rest, value if argument.startswith("*") else f"{argument}={value}"]


def calls(role: str, path: str) -> Iterator[tuple[str, str, list[str]]]:
    for function in functions():
        for argument in function.arguments:
            if function.role == role and argument not in CONSENT:
                yield function.name, argument, words_with(function, argument, path)
                yield function.name, argument, words_with(function, argument, f"[{path}]")


@pytest.fixture(scope="module")
def ask(tmp_path_factory, example, changed) -> Callable[..., list[dict[str, Any]]]:
    """Return a function: the records of all calls by one of Salt's programs, with ``argument``."""

    def made(role: str, program: str, option: str = "") -> list[dict[str, Any]]:
        folder = tmp_path_factory.mktemp("named")
        path = folder / "planted-file"
        path.write_text(FOREIGN)
        tried = list(calls(role, option or str(path)))
        opts = {"__cli": program, "test": True}
        own = [(name, arguments) for name, _, arguments in tried]
        cluster = document(example, changed)
        records = trial(folder, cluster, role, own, opts=opts, planted=option or path.name)
        return [
            {"touched": record["touched"], "function": name, "argument": argument}
            | {"answer": f"{record.get('answer', '')}{record.get('error', '')}"}
            for record, (name, argument, _) in zip(records, tried, strict=True)
        ]

    return made


@pytest.mark.slow
@pytest.mark.parametrize(
    ("role", "program"),
    [("ha-host1", "salt-minion"), (MASTER, "salt-master"), (RUNNER, "salt-master")],
)
def test_a_daemon_opens_no_file_that_an_argument_names(ask, role, program):
    asked = ask(role, program)
    opened = {
        (record["function"], record["argument"]): record["touched"]
        for record in asked
        if record["touched"] or "PLANTED" in record["answer"]
    }
    assert not opened
    naming = {record["answer"] for record in asked if record["argument"] in FILES}
    assert not [answer for answer in naming if REFUSED not in answer and NO_TEXT not in answer]


@pytest.mark.parametrize(("role", "program"), [("ha-host1", "salt-call"), slow(RUNNER, "salt-run")])
def test_a_file_of_another_kind_is_opened_on_its_host_and_not_quoted(ask, role, program):
    """What a command answers goes to the master's job cache too."""
    asked = [record for record in ask(role, program) if record["argument"] in FILES]
    assert [record for record in asked if record["touched"]]
    assert not [record for record in asked if "PLANTED" in record["answer"]]


@pytest.mark.parametrize("role", ["ha-host1", MASTER])
def test_no_argument_reaches_a_program_as_its_option(ask, role):
    reached = [
        record for record in ask(role, "salt-minion", option="--planted") if record["touched"]
    ]
    assert not reached


def test_a_real_minion_refuses_what_its_own_host_may_ask(salt):
    done = salt.run("salt", "ha-host1", "corosync.export", "path=/etc/passwd")
    assert REFUSED in done.stdout, done.stdout + done.stderr
