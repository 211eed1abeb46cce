"""The rules of docs/adr/0030-one-subject-one-folder.md that import-linter cannot express.

The layers are in pyproject.toml. Each test looks at all files and lists what it finds.
"""

from __future__ import annotations

import ast
import functools
from collections.abc import Iterable
from pathlib import Path

from tests.conftest import ROOT

LIBRARY = ROOT / "_utils" / "kvmha"
SALT_FOLDERS = ("_modules", "_states", "_runners", "_pillar", "_executors", "_grains")
CODE = ("_utils", *SALT_FOLDERS, "lab", "benchmarks", "scripts")

# What reaches outside of the process.
OUTSIDE = {
    *("subprocess", "os", "pathlib", "shutil", "socket", "tempfile", "glob", "fcntl", "io"),
    *("salt", "libvirt", "time", "threading", "multiprocessing", "asyncio", "urllib", "http"),
    *("requests", "select", "signal", "pty"),
}
# In these folders, only ``on_*.py`` and WITH_IO may do that. Elsewhere, ROLES may not.
DECIDING = """
    core model model/* upgrades
    stack/agents stack/pacemaker/cib stack/pillar stack/stages stack/vms/domain stack/vms/rules
    stack/resources stack/resources/agents stack/resources/rules
    observing/facts observing/problems observing/views observing/views/page
    operations/plans operations/steps operations/deployment
    operations/drills operations/drills/report
""".split()  # noqa: SIM905
WITH_IO = {
    "core": "files fingerprint in_parallel runner signals",
    "operations/deployment": """
        completion copies failover_node failover_test installations planner qdevice qdevice_minion
        question reinstalled
    """,
    "operations/drills": "orders salt_backend store",
    "operations/steps": """
        cluster_wide_changes former_nodes former_nodes_handler layout node_plan state_runs
        surveying
    """,
    "operations/storage": "filesystem_check filesystem_removal",
    "stack/pillar": "origins pillar_files rendered renewal",
    "stack/resources": """
        agent_install agent_switch agent_types apply competition deactivation domain_names removal
        retry_status room standby ties
    """,
}
ROLES = {"desired", "format", "validate"}
# Further decisions. All that a decision imports is one too.
DECISIONS = """
    unattended/watcher/movements
    stack/corosync/export stack/corosync/misplaced stack/host_health/verdict
    stack/notifications/state stack/storage/multipath/renames
    stack/resources/transition/outcome stack/resources/transition/steering
    operations/cli/arguments operations/storage/filesystem_removal/uses
    operations/config_backup/objects
    operations/cluster/first_pillar/questions operations/cluster/pillar_check/assessment
    operations/watch/frame operations/watch/watch operations/vm/adoption/verdict
    operations/vm/migration/joining operations/vm/rename/substitution
""".split()  # noqa: SIM905
# The table of steps names the handlers that do I/O, and calls none of them.
TABLE = "operations/steps/stages"
# What decisions may import, and why.
EXCEPTIONS = {
    "core/wait": {"time"},  # the only place that sleeps
    "core/cost": {"time"},  # measures
    "operations/deployment/failover": {"time"},  # measures: its clock can be replaced
    "jobs/progress": {"threading", "time"},  # reminds of a silent wait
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


def name_of(path: Path) -> str:
    return str(path.relative_to(LIBRARY).with_suffix(""))


def does_io(path: Path) -> bool:
    listed = WITH_IO.get(str(path.parent.relative_to(LIBRARY)), "").split()
    return path.stem in listed or path.stem.startswith(("on_master", "on_node"))


@functools.cache
def decisions() -> frozenset[Path]:
    """Return the files that must do no I/O."""
    deciding = {folder for pattern in DECIDING for folder in LIBRARY.glob(pattern)}
    waiting = [LIBRARY / f"{name}.py" for name in DECISIONS] + [
        path
        for path in python_files("_utils")
        if path.stem.partition("_")[0] in ROLES or (path.parent in deciding and not does_io(path))
        if path.stem != "__init__" or "model" in path.parts
    ]
    found = set()
    while waiting:
        if (path := waiting.pop()) not in found:
            found.add(path)
            waiting += [target for target in called(path) if not does_io(target)]
    return frozenset(found)


def library_files() -> dict[str, Path]:
    """Return the library's files by their dotted names."""
    return {
        f"kvmha.{name_of(path).replace('/', '.')}".removesuffix(".__init__"): path
        for path in python_files("_utils")
        if path.name != "__init__.py" or "model" in path.parts
    }


def used(path: Path) -> Iterable[Path]:
    """Return the library's files that a file imports."""
    return (target for name in imported(path) for target in targets(name))


def called(path: Path) -> Iterable[Path]:
    """Return ``used``, without the handlers that the table only names."""
    return (it for it in used(path) if not (name_of(path) == TABLE and it.stem.endswith("handler")))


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


def test_decisions_do_no_io():
    problems = []
    for path in decisions():
        allowed = EXCEPTIONS.get(name_of(path), set())
        reached = {name.partition(".")[0] for name in imported(path)} & OUTSIDE - allowed
        reached |= {"open", "input", "print", "exec", "eval", "__import__"} & calls(path)
        reached |= {short(target) for target in called(path) if does_io(target)}
        problems += [f"{short(path)}: {name}" for name in reached]
    assert not problems, listed(problems)


def test_formats_know_nothing_of_the_pillar():
    problems = [
        f"{short(path)}: {short(target)}"
        for path in LIBRARY.rglob("format*.py")
        for target in used(path)
        if "model" in target.parts or target.stem.startswith(("desired", "validate"))
    ]
    assert not problems, listed(problems)


def test_states_know_nothing_but_converge():
    """And what the master does, for those of the orchestration."""
    standard = {"__future__", "typing", "collections"}
    adapters = {f"kvmha.jobs.salt_adapter.{name}" for name in ("loading", "modules", "states")}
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
        *("kvmha.core.errors.UnsafePath", "kvmha.core.read_only"),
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
    """``as vm_clone`` tells which file is meant; ``as build`` hides it."""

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
