"""Each Salt command of the manual fits its function; those that need no cluster are run."""

from __future__ import annotations

import bz2
import inspect
import json
import re

import pytest
import salt.loader
import salt.utils.args

from kvmha.jobs.salt_adapter.arguments import unknown
from tests.conftest import ROOT
from tests.manual.pages import PAGES, cli_examples, commands
from tests.salt.conftest import MASTER, options
from tests.support.check_all import check_all

COMMANDS = {
    f"{name}: {command.function} {' '.join(command.arguments)}": command
    for name, path in PAGES.items()
    for command in sorted(commands(path.read_text(encoding="utf-8")))
}
CASES = ROOT / "tests/cases"
# What stands in for the reader's files.
FILES = {
    r"([^\s=]+\.sls|FILE|\$pillar)": ROOT / "pillar/examples/three_node.sls",
    r"path=\S+\.conf": CASES / "corosync_export/debian12_package/corosync.conf",
    r"cib_file=\S+": CASES / "cib_corpus/sles_12_hana.xml",
    r"xml=\S+": min(CASES.glob("domain_export/*/*.xml")),
}
OFFLINE = {
    name: command
    for name, command in COMMANDS.items()
    if command.function == "kvmha.schema"
    or (command.function == "kvmha.validate_pillar" and command.arguments)
    or (
        command.function.endswith((".export", ".plan"))
        and any(re.fullmatch("|".join(FILES), argument) for argument in command.arguments)
    )
}


@pytest.fixture(scope="module")
def loaded(tmp_path_factory, example):
    """Return the functions that Salt loads, by the program or function that calls them."""
    folder, pillar = tmp_path_factory.mktemp("salt"), {"kvmha": example("three_node")}
    of_node, of_master = (options(folder, minion, pillar) for minion in ("ha-host1", MASTER))
    node = salt.loader.minion_mods(of_node, utils=salt.loader.utils(of_node), context={})
    return {
        "salt": node,
        "salt-call": node,
        "salt-run": salt.loader.runner(of_master, context={}),
        "salt.cmd": salt.loader.minion_mods(of_master, context={}),
        "state.single": salt.loader.states(of_node, node, {}, None),
    }


def check(command, loaded):
    """Raise KeyError for an unknown function or SLS file, TypeError for wrong arguments."""
    args, kwargs = salt.utils.args.parse_input(list(command.arguments), condition=False)
    function = loaded[command.program][command.function]
    if command.function in loaded and args:
        function = loaded[command.function][args.pop(0)]
        kwargs = {key: kwargs[key] for key in kwargs.keys() - {"with_pillar", "test"}}
    elif command.function.startswith("state.") and args and args[0].startswith("kvmha"):
        sls = ROOT / "salt" / args[0].replace(".", "/")
        if not (sls.with_suffix(".sls").exists() or (sls / "init.sls").exists()):
            raise KeyError(args[0])
    signature = inspect.signature(function)
    is_typed = command.program == "salt-run" and command.function.startswith("kvmha.")
    if is_typed and (problems := unknown(command.function, signature, kwargs)):
        raise TypeError(problems)
    (signature.bind if command.is_complete else signature.bind_partial)(*args, **kwargs)


@check_all("command", COMMANDS | {str(command): command for command in cli_examples()})
def test_commands_fit_their_functions(command, loaded):
    check(command, loaded)


@check_all(
    "page",
    [
        "Run `salt-run kvmha.deplyo`.",
        "| a |\n| - |\n| `salt-run kvmha.deploy tets=True` |",
        "1. Run:\n\n   ```console\n   # true && salt -t 5 '*' sbd.plan \\\n   > no=1\n   ```",
        "```console\n# salt-run kvmha.explain    # which VM?\n```",
        "```sh\nsalt-call --local state.apply kvmha.nothing\n```",
        "`salt ha-host1 state.single sbd.nothing headers`",
    ],
)
def test_planted_mistakes_are_found(page, loaded):
    (command,) = commands(page)
    with pytest.raises((KeyError, TypeError)):
        check(command, loaded)


def test_what_a_page_calls_by_its_name_alone_exists(loaded):
    functions = {name for names in loaded.values() for name in names}
    packages = [*(ROOT / "salt/kvmha").iterdir(), *(ROOT / "_utils/kvmha").iterdir()]
    known = {*functions, *(f"kvmha.{path.stem}" for path in packages), "kvmha.sls", "kvmha.prom"}
    for page, path in PAGES.items():
        named = set(re.findall(r"`(kvmha\.\w+)", path.read_text(encoding="utf-8")))
        assert page.startswith("docs/adr/") or not named - known, page


def test_commands_are_found():
    assert len(COMMANDS) > 100
    assert {command.function for command in OFFLINE.values()} >= {
        *("kvmha.validate_pillar", "corosync.export", "libvirt_domain.export"),
        *("pacemaker.export", "pacemaker.plan"),
    }


def with_sample(argument, folder, spec):
    """Return an argument with a file in ``folder`` in place of the reader's."""
    if argument.startswith(("$PWD/", "pillar/examples/")):
        return str(ROOT / argument.removeprefix("$PWD/"))
    key, equals, value = argument.rpartition("=")
    path = folder / value.rpartition("/")[2]
    for pattern, sample in FILES.items():
        if re.fullmatch(pattern, argument):
            content = sample.read_bytes()
            path.write_bytes(bz2.compress(content) if path.suffix == ".bz2" else content)
            return f"{key}{equals}{path}"
    return {"spec": f"spec={json.dumps(spec)}", "path": f"path={path}"}.get(key, argument)


@check_all("command", OFFLINE)
def test_commands_that_need_no_cluster_succeed(command, loaded, tmp_path, example):
    words = [with_sample(word, tmp_path, example("three_node")) for word in command.arguments]
    args, kwargs = salt.utils.args.parse_input(words, condition=False)
    result = loaded[command.program][command.function](*args, **kwargs)
    assert result and not result.get("retcode") and not result.get("problems"), result
