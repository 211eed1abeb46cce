"""Who may import what, by the names of files: docs/adr/0030-one-subject-one-folder.md.

Each test looks at all files and lists what it finds.
"""

from __future__ import annotations

import ast
import functools
import graphlib
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path

from tests.conftest import ROOT

LIBRARY = ROOT / "_utils" / "kvmha"
SALT_FOLDERS = ("_modules", "_states", "_runners", "_pillar", "_executors")
CODE = ("_utils", *SALT_FOLDERS, "lab", "benchmarks", "scripts")

# What reaches outside of the process.
OUTSIDE = {
    *("subprocess", "os", "pathlib", "shutil", "socket", "tempfile", "glob", "fcntl", "io"),
    *("salt", "libvirt", "time", "threading", "multiprocessing", "asyncio", "urllib", "http"),
    *("requests", "select", "signal", "pty"),
}
# Files of core that system files use to reach outside, and what others may import, and why.
CORE_SYSTEM = {"files", "runner", "in_parallel", "signals", "fingerprint"}
EXCEPTIONS = {
    "core/wait.py": {"time"},  # the only place that sleeps
    "core/cost.py": {"time"},  # measures
    "operations/deployment/failover.py": {"time"},  # measures: its clock can be replaced
    "jobs/progress.py": {"threading", "time"},  # reminds of a silent wait
    "loader.py": {"pathlib"},  # tells Salt where the installed modules are
    "jobs/salt_adapter/loading.py": {"pathlib"},  # reads the version of the installed library
    "jobs/salt_adapter/log.py": {"salt"},
    "jobs/salt_adapter/modules.py": {"salt"},
    "jobs/salt_adapter/progress_events.py": {"salt", "threading", "time"},
    "jobs/salt_adapter/screen.py": {"salt"},
    "jobs/salt_adapter/signatures.py": {"salt"},
    "jobs/salt_adapter/signed_client.py": {"salt"},
}


def python_files(*folders: str) -> list[Path]:
    paths = [path for folder in folders for path in (ROOT / folder).rglob("*.py")]
    return sorted(path for path in paths if not path.is_symlink())  # a link is its file once more


@functools.cache
def nodes(path: Path) -> tuple[ast.AST, ...]:
    """Return all of a file's syntax."""
    return tuple(ast.walk(ast.parse(path.read_text(encoding="utf-8"), str(path))))


@functools.cache
def imported(path: Path) -> frozenset[str]:
    """Return the dotted names a file imports; ``from a import b`` as ``a.b``."""
    names = set()
    for node in nodes(path):
        if isinstance(node, ast.Import):
            names |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{path}: relative import"
            names |= {f"{node.module}.{alias.name}" for alias in node.names}
    return frozenset(names)


@functools.cache
def calls(path: Path) -> frozenset[str]:
    """Return what a file calls, as source text: ``time.sleep``."""
    return frozenset(ast.unparse(n.func) for n in nodes(path) if isinstance(n, ast.Call))


def short(path: Path) -> str:
    return str(path.relative_to(ROOT))


def role(path: Path) -> str:
    """Return what the name of a library's file says of it; ``logic`` where it says nothing.

    ``reading``: how any key is read; ``schema``: a subject's keys; ``spec``: the whole document;
    ``validate``, ``desired``, ``format``: see the ADR; ``system``: runs programs, opens files.
    """
    subject = path.relative_to(LIBRARY).parts[0]
    first = path.stem.partition("_")[0]
    if subject == "core":
        return "system" if path.stem in CORE_SYSTEM else "core"
    if subject in {"schema", "spec"}:
        return {"schema": "reading", "spec": "spec"}[subject]
    return first if first in {"schema", "validate", "desired", "format", "system"} else "logic"


def library_files() -> dict[str, Path]:
    """Return the library's files by their dotted names."""
    return {
        ".".join(path.relative_to(LIBRARY.parent).with_suffix("").parts): path
        for path in python_files("_utils")
        if path.name != "__init__.py"
    }


def used(path: Path) -> Iterable[Path]:
    """Return the library's files that a file imports."""
    return (target for name in imported(path) for target in targets(name))


def targets(name: str) -> list[Path]:
    """Return the library's file that has the dotted ``name``, if there is one."""
    files = library_files_cached()
    return [files[key] for key in (name, name.rpartition(".")[0]) if key in files][:1]


def runs_on_master(path: Path) -> bool:
    master = LIBRARY / "jobs/salt_adapter/master.py"
    return path == master or master in used(path)


library_files_cached = functools.cache(library_files)


def listed(problems: Iterable[str]) -> str:
    return "\n".join(sorted(problems))


def test_only_system_files_reach_outside():
    problems = []
    for path in python_files("_utils"):
        if role(path) == "system":
            continue
        allowed = EXCEPTIONS.get(str(path.relative_to(LIBRARY)), set())
        reached = {name.partition(".")[0] for name in imported(path)} & OUTSIDE - allowed
        reached |= {"open", "input", "print", "exec", "eval", "__import__"} & calls(path)
        if "salt_adapter" not in path.parts:
            reached |= {short(target) for target in used(path) if role(target) == "system"}
        problems += [f"{short(path)}: {name}" for name in reached]
    assert not problems, listed(problems)


def test_roles_import_downward():
    """Keys of the pillar need only core and each other; formats of tools nothing of the pillar."""
    allowed = {
        "core": {"core"},
        "reading": {"core", "reading"},
        "schema": {"core", "reading", "schema"},
        "spec": {"core", "reading", "schema", "spec"},
        "format": {"core", "format", "logic"},
    }
    problems = [
        f"{short(path)}: {short(target)}"
        for path in python_files("_utils")
        if role(path) in allowed
        for target in used(path)
        if role(target) not in allowed[role(path)]
    ]
    assert not problems, listed(problems)


def test_no_circle_between_folders():
    """A subject has three storeys: its keys, its logic, and what reaches outside."""

    def storey(path: Path) -> str:
        subject = path.relative_to(LIBRARY).parts[0]
        if subject == "core":
            return subject
        if subject == "observing":  # its facts lie below the jobs, and its views above
            subject = str(path.relative_to(LIBRARY).parent)
        if role(path) == "schema":
            return f"{subject}/schema*"
        acts = role(path) == "system" or subject == "salt_adapter"
        return f"{subject}/system*" if acts else subject

    graph = defaultdict(set)
    for path in library_files().values():
        graph[storey(path)] |= {storey(target) for target in used(path)} - {storey(path)}
    graphlib.TopologicalSorter(graph).prepare()  # raises CycleError, which names the circle


def test_no_circle_between_files():
    graph = {path: set(used(path)) - {path} for path in library_files().values()}
    graphlib.TopologicalSorter(graph).prepare()


def imports_from(folder: str) -> set[str]:
    return {name for path in python_files(f"_utils/kvmha/{folder}") for name in imported(path)}


def test_the_library_for_pacemaker_imports_none_of_its_users():
    ours = {name.split(".")[1] for name in imports_from("pacemaker") if name.startswith("kvmha.")}
    assert ours == {"agents", "core", "schema", "pacemaker"}


def test_observing_goes_from_facts_to_problems_to_views():
    for folder, above in {"facts": ("problems", "views"), "problems": ("views",)}.items():
        prefixes = tuple(f"kvmha.observing.{name}." for name in above)
        assert not [it for it in imports_from(f"observing/{folder}") if it.startswith(prefixes)]


def test_system_files_know_nothing_of_salt():
    problems = [
        f"{short(path)}: {name}"
        for path in python_files("_utils")
        if role(path) == "system" and "system_salt" not in path.stem
        for name in imported(path)
        if name.partition(".")[0] == "salt" or name.startswith("kvmha.core.converge")
    ]
    assert not problems, listed(problems)


def test_programs_are_run_by_the_runner_alone():
    problems = [
        short(path)
        for path in python_files("_utils")
        if "subprocess" in {name.partition(".")[0] for name in imported(path)}
    ]
    assert problems == ["_utils/kvmha/core/runner.py"]


def test_states_know_nothing_but_converge():
    """And what the master does, for those of the orchestration."""
    standard = {"__future__", "typing", "collections"}
    adapters = {f"kvmha.salt_adapter.{name}" for name in ("loading", "modules", "states")}
    homes = {"kvmha.core.converge", *adapters}
    problems = [
        f"{short(path)}: {name}"
        for path in python_files("_states")
        for name in imported(path)
        if name.partition(".")[0] not in standard
        and name.rpartition(".")[0] not in homes
        and not any(runs_on_master(target) for target in targets(name))
    ]
    assert not problems, listed(problems)


def test_salt_modules_start_no_programs_themselves():
    problems = []
    for path in python_files("_modules", "_runners", "_pillar", "_executors"):
        reached = {name.partition(".")[0] for name in imported(path)}
        # The external pillar keeps its files without the library, see there.
        reached &= {"subprocess", "shutil", *(["os"] if path.parent.name != "_pillar" else [])}
        reached |= {"open", "exec", "eval"} & calls(path)
        problems += [f"{short(path)}: {name}" for name in reached]
    assert not problems, listed(problems)


def test_nothing_uses_what_salt_gave_up_or_a_shell():
    problems, completion = [], "_utils/kvmha/operations/cli/completion.py"
    for path in python_files("_utils", *SALT_FOLDERS):
        for node in nodes(path):
            match node:
                case ast.Name(id="__utils__"):
                    problems.append(f"{short(path)}:{node.lineno}: __utils__")
                case ast.Constant(value=str(text)) if text.startswith("cmd.run"):
                    problems.append(f"{short(path)}:{node.lineno}: {text}")
                # There, it names the language of a completion script.
                case ast.keyword(arg="shell") if short(path) != completion:
                    problems.append(f"{short(path)}:{node.lineno}: a shell")
    assert not problems, listed(problems)


def test_nobody_sleeps_but_wait():
    problems = [
        f"{short(path)}: {name}"
        for path in python_files("_utils", *SALT_FOLDERS)
        if path != LIBRARY / "core/wait.py"
        for name in calls(path) | imported(path)
        if name.split(".")[-1] == "sleep"
    ]
    assert not problems, listed(problems)


def test_the_lab_needs_no_more_than_python_our_errors_and_our_writer():
    problems = [
        f"{short(path)}: {name}"
        for path in python_files("lab")
        for name in imported(path)
        if name.startswith("kvmha")
        and not name.startswith(("kvmha.core.errors", "kvmha.core.files"))
    ]
    assert not problems, listed(problems)


def test_the_writer_of_files_needs_no_more_than_python_and_our_errors_and_limits():
    ours = {n for n in imported(LIBRARY / "core/files.py") if n.startswith("kvmha")}
    assert ours == {
        *("kvmha.core.errors.UnsafePath", "kvmha.core.saved_text", "kvmha.core.read_only"),
        *("kvmha.core.limits.FILE", "kvmha.core.limits.Limit"),
    }


def test_no_salt_file_shadows_a_library():
    """While Salt loads a folder of modules, that folder is the last one on sys.path.

    ``kvmha.py`` may be there: without the library it cannot be loaded, and says so.
    """
    shadowed = {"libvirt", "lxml", "salt", "yaml", "platform", "time"}
    problems = [short(path) for path in python_files(*SALT_FOLDERS) if path.stem in shadowed]
    assert not problems, listed(problems)


def test_an_alias_of_a_module_is_made_of_its_path():
    """``as pacemaker`` tells which ``system.py`` is meant; ``as build`` hides it."""

    def words(name: str) -> set[str]:
        return {word.removesuffix("s") for word in name.replace(".", "_").split("_")}

    problems = [
        f"{short(path)}: {name} as {alias.asname}"
        for path in python_files(*CODE)
        for node in nodes(path)
        if isinstance(node, ast.ImportFrom)
        for alias in node.names
        if alias.asname and (name := f"{node.module}.{alias.name}") in library_files_cached()
        if not words(alias.asname) <= words(name)
    ]
    assert not problems, listed(problems)


def test_each_test_file_is_in_a_folder():
    """``./check`` names the folders of ``tests/``, and would leave out a file beside them."""
    assert not list((ROOT / "tests").glob("test_*.py"))
