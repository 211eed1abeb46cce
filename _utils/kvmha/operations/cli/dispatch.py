"""Finding the verb of a command on the master, and handing it on."""
# ruff: noqa: PLC0415 - help and completion must not wait for imports: ADR 80

from __future__ import annotations

import argparse
import difflib
import functools
import json
import os
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from kvmha import __version__, loader
from kvmha.core.errors import KvmhaError
from kvmha.core.salt_commands import as_typed, reworded_by
from kvmha.operations.cli import arguments
from kvmha.operations.cli.arguments import Parser, WrongUsage
from kvmha.operations.cli.roles import declare_setup_access
from kvmha.operations.cli.runner_verbs import Verb, dashed, names_in, text, verb_in
from kvmha.unattended.command.verbs import HOST_VERBS

Verbs = Mapping[str, Path | None]  # the runner file of each verb, if it has one
_CHECK = (
    "Check a pillar, and show what follows from it. Changes nothing.\n"
    "Files need neither root nor Salt. Without a file, the master's rendered pillar is checked."
)
_VNC = "Serve the screen on this port of 127.0.0.1; with -, once on stdin and stdout."
_OF_OTHER_TOOLS = {
    **dict.fromkeys(("create", "add"), "kvmha create-vm --help"),
    **dict.fromkeys(("delete", "destroy", "remove"), "kvmha delete-vm --help"),
    **dict.fromkeys(("pause", "suspend"), "see docs/how-to/vms.md#pause-a-vm"),
    "list": "kvmha vms",
    "migrate": "kvmha move-vm --help",
    "reboot": "kvmha restart-vm --help",
    "resume": "kvmha start-vm --help",
    "shutdown": "kvmha stop-vm --help",
}


def all_verbs() -> Verbs:
    """Return the verbs of the runner files that came with this library, and the others."""
    found: dict[str, Path] = {}
    for path in Path(*loader.dirs()["runners"]).glob("kvmha*.py"):
        found |= dict.fromkeys(names_in(path.read_text(encoding="utf-8")), path)
    found["check"] = found["validate-pillar"]
    return {**dict.fromkeys([*HOST_VERBS, "help", "completion", "setup-access"]), **found}


def read_verb(name: str, verbs: Verbs) -> Verb | None:
    """Return the runner function of the verb ``name``; None if it has none."""
    if not (path := verbs[name]):
        return None
    source = path.read_text(encoding="utf-8")
    if name == "check":
        return replace(verb_in(source, "validate-pillar"), description=_CHECK)
    return verb_in(source, name)


def perform(argv: Sequence[str]) -> int:
    """Run one command, and return its exit status."""
    try:
        if "_ARGCOMPLETE" in os.environ:
            _complete(all_verbs())
        return _dispatch(argv, all_verbs())
    except KvmhaError as error:
        sys.stderr.write(f"kvmha: {error}\n")
        return 2 if isinstance(error, WrongUsage) else 1


def _dispatch(argv: Sequence[str], verbs: Verbs) -> int:
    match argv:
        case [] | ["help" | "-h" | "--help"] | ["help", "-h" | "--help"]:
            modules = {name: path.stem if path else "" for name, path in verbs.items()}
            sys.stdout.write(f"{text(modules)}\n")
        case ["--version"]:
            sys.stdout.write(f"kvmha {__version__}\n")
        case ["help" | "-h" | "--help", name, *_]:
            return _dispatch([name, "--help"], verbs)
        case [name, *words] if dashed(name) in verbs:
            with reworded_by(_rewording(dashed(name), verbs)):
                return _run(dashed(name), words, verbs)
        case [name, *_]:
            raise WrongUsage(f"{name!r} is not a verb", hint=_instead_of(name, verbs))
    return 0


def _rewording(typed: str, verbs: Verbs) -> Callable[[str], str]:
    """Return the function that gives the hints of the verb ``typed`` the form of this command."""

    @functools.cache
    def verb_named(name: str) -> Verb | None:
        return read_verb(name, verbs) if name in verbs else None

    def reword(text: str) -> str:
        from kvmha.operations.cli.hints import Hints

        return Hints(typed, verb_named, asks=arguments.is_on_terminal()).reword(text)

    return reword


def _instead_of(name: str, verbs: Verbs) -> str:
    """Suggest a verb only for a slip of the fingers: a similar one may do something else."""
    if name.startswith("-"):
        return "the verb comes first: kvmha --help"
    if hint := _OF_OTHER_TOOLS.get(dashed(name).removesuffix("-vm")):
        return hint
    close = difflib.get_close_matches(dashed(name), verbs, n=1, cutoff=0.8)
    return f"did you mean {close[0]}?" if close else "kvmha --help lists all"


def _declared(parser: Parser, name: str, verb: Verb | None, verbs: Verbs) -> Parser:
    if verb:
        arguments.declare(parser, verb)
        if name == "console":
            parser.add_argument("--vnc", metavar="PORT", help=_VNC)
    elif name in HOST_VERBS:
        arguments.declare_of_host(parser, HOST_VERBS[name])
    elif name == "setup-access":
        declare_setup_access(parser)
    elif name == "help":
        parser.add_argument("verb", choices=list(verbs))
    else:
        parser.description = 'Print the code for a shell: eval "$(kvmha completion bash)"'
        parser.add_argument("shell", choices=("bash", "zsh"))
    return parser


def _run(name: str, words: Sequence[str], verbs: Verbs) -> int:
    verb = read_verb(name, verbs)
    parser = _declared(Parser(f"kvmha {name}"), name, verb, verbs)
    if verb:
        given, options = arguments.parse(parser, verb, words, verbs)
        if name == "check" and options.files and not given:
            return _check(options)
        return _run_function(verb, given, options)
    if name in HOST_VERBS:
        options = parser.parse_args([f"--{it}" if it.startswith("minion=") else it for it in words])
        from kvmha.operations.cli.salt_run import run_on_hosts

        run_on_hosts(name, options)
    elif name == "setup-access":
        from kvmha.operations.cli import setup_access

        return setup_access.perform(parser.parse_args(words))
    else:
        from kvmha.operations.cli.completion import script

        sys.stdout.write(script(parser.parse_args(words).shell))
    return 0


def _run_function(verb: Verb, given: Mapping[str, str], options: argparse.Namespace) -> int:
    if verb.function == "overview" and options.json_lines:
        from kvmha.operations.cli.completion import config_dir
        from kvmha.operations.cli.shared_overview import follow

        return follow(config_dir(options.config_dir), given.get("minion", ""))
    if verb.function == "console":
        from kvmha.operations.cli import console

        if console.is_wanted(given, options):
            return console.run(given, options)
    from kvmha.core.read_only import is_promised
    from kvmha.operations.cli import salt_run

    call = salt_run.look if is_promised(verb.description) else salt_run.run
    command = functools.partial(call, arguments.for_salt(verb, given, options), options)
    if options.json_lines:
        from kvmha.operations.cli import json_lines

        return json_lines.run(command, confirms=getattr(options, "yes", False))
    command()
    return 0


def _check(options: argparse.Namespace) -> int:
    try:
        from kvmha.operations.cluster.pillar_check.pillar_check import check_files, text
    except ModuleNotFoundError as error:
        hint = "install kvmha with pip, which adds lxml and PyYAML"
        raise KvmhaError(f"{sys.executable} has no module {error.name}", hint=hint) from None
    from kvmha.operations.cli.completion import config_dir

    config = config_dir(options.config_dir)
    answer = check_files(options.files, is_short=not options.out, config=config)
    shown = json.dumps(answer, indent=4) if options.out else as_typed(text(answer))
    sys.stdout.write(f"{shown}\n")
    return int(answer["retcode"])


def _complete(verbs: Verbs) -> None:
    from kvmha.operations.cli.completion import complete

    parser = Parser("kvmha")
    parser.add_argument("--version", action="store_true")
    add = parser.add_subparsers().add_parser
    line = os.environ.get("COMP_LINE", "")
    before_cursor = line[: int(os.environ.get("COMP_POINT", len(line)))]
    # A parser for each verb takes time, and is needed only while the verb itself is completed.
    finished = verbs.keys() & before_cursor.rpartition(" ")[0].split()
    parsers = {name: add(name) for name in finished or verbs}
    complete(parser, [_declared(parsers[it], it, read_verb(it, verbs), verbs) for it in finished])
