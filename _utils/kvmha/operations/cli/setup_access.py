"""``kvmha setup-access``: opens the command and the page to the users who have a role. ADR 117."""

from __future__ import annotations

import argparse
import os
import shlex
import shutil
import stat
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from kvmha import loader
from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError, Refused, of_system
from kvmha.core.runner import Runner
from kvmha.jobs import role_file
from kvmha.jobs.role_verbs import AS_ROOT, VARIABLE
from kvmha.operations.cli.completion import config_dir
from kvmha.operations.cli.roles import WRAPPER

SUDOERS = Path("/etc/sudoers.d/kvmha")
PAGE = Path("/usr/local/share/cockpit/kvmha")
COMMAND = Path("/usr/local/bin/kvmha")
_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_RULE = f"""\
# Written by kvmha setup-access. The program refuses every user who has no role.
Defaults!{WRAPPER} !requiretty
ALL ALL=(root) NOPASSWD:NOSETENV: {WRAPPER}
"""
_WRAPPER = """\
#!/bin/sh
# Written by kvmha setup-access. Runs kvmha within the role of the user who has called sudo.
set -eu
cd /
umask 022
exec /usr/bin/env -i PATH={path} SALT_CONFIG_DIR={config} \\
    HOME=/root LANG=C.UTF-8 TERM="${{TERM:-dumb}}" \\
    SUDO_USER="${{SUDO_USER:?}}" SUDO_UID="$SUDO_UID" {variable}="$SUDO_USER" \\
    /bin/sh {launcher} "$@"
"""

Change = tuple[str, Callable[[], None]]


def perform(options: argparse.Namespace) -> int:
    """Make or undo the changes, or with ``--test`` list them; return the exit status."""
    if os.geteuid():
        raise Refused("setup-access needs root", hint=AS_ROOT)
    home = Path(*loader.dirs()["runners"]).resolve().parent
    config = config_dir(options.config_dir).absolute()
    try:
        notes = [] if options.remove else list(_notes(home, config))
        changes = list(_removals() if options.remove else _additions(home, config))
        for text, act in changes:
            if not options.test:
                act()
            _say(f"would {text}" if options.test else text)
    except OSError as error:
        raise of_system(error) from None
    if not (options.test or options.remove):
        hint = f"add the line '@includedir {SUDOERS.parent}' with visudo, and repeat the command"
        Runner().run([_program("sudo"), "-l", "-U", "nobody", str(WRAPPER)], hint=hint)
    for line in notes if changes else ["nothing to change", *notes]:
        _say(line)
    return 0


def _say(line: str) -> None:
    sys.stdout.write(f"{printable.line(line)}\n")


def _additions(home: Path, config: Path) -> Iterator[Change]:
    launcher, page = home / "_bin/kvmha", home / "_page"
    Runner().run([_program("visudo"), "-cf", "-"], stdin=_RULE)
    for path in (launcher, home / "_utils/kvmha/__init__.py", *page.glob("manifest.json")):
        _require_readable(path, home)
    yield from _file(WRAPPER, _wrapper(launcher, config), 0o755)
    yield from _file(SUDOERS, _RULE, 0o440)
    if not shutil.which("kvmha", path=f"{COMMAND.parent}:/usr/bin"):
        yield from _link(COMMAND, launcher)
    if (page / "manifest.json").exists():
        yield from _link(PAGE, page)


def _removals() -> Iterator[Change]:
    """The roles stay, and so does the link to the command, which root may use too."""
    for path in (SUDOERS, WRAPPER, PAGE):
        if path.is_symlink() or path.is_file():
            yield f"remove {path}", partial(files.remove, path)


def _wrapper(launcher: Path, config: Path) -> str:
    """The launcher finds Salt's Python by ``salt-run``, which may be in a virtual environment."""
    own = Path(sys.executable).parent
    is_extra = (own / "salt-run").exists() and str(own) not in _PATH.split(":")
    values = {
        "path": f"{own}:{_PATH}" if is_extra else _PATH,
        "config": config,
        "launcher": launcher,
    }
    quoted = {key: shlex.quote(str(value)) for key, value in values.items()}
    return _WRAPPER.format(variable=VARIABLE, **quoted)


def _file(path: Path, text: str, mode: int) -> Iterator[Change]:
    if files.read(path) == text:
        status = path.stat()
        if (status.st_uid, stat.S_IMODE(status.st_mode)) == (0, mode):
            return
    yield f"write {path}", partial(files.write, path, text, mode=mode)


def _link(path: Path, target: Path) -> Iterator[Change]:
    def link() -> None:
        files.make_folder(path.parent)
        files.remove(path)
        files.link(target, path)

    if path.exists() and not path.is_symlink():
        raise Refused(f"{path} is in the way", hint="remove it, and repeat the command")
    if not path.is_symlink() or path.readlink() != target:
        yield f"link {path} to {target}", link


def _program(name: str) -> str:
    if not (found := shutil.which(name, path=_PATH)):
        hint = "install the package sudo, and repeat the command"
        raise Refused(f"roles need the program {name}", hint=hint)
    return found


def _require_readable(path: Path, home: Path) -> None:
    needs = [*((it, stat.S_IXOTH) for it in reversed(path.parents)), (path, stat.S_IROTH)]
    for place, bit in needs:
        if not place.stat().st_mode & bit:
            hint = f"chmod -R go+rX {shlex.quote(str(home))}"
            if not place.is_relative_to(home):
                hint = f"install kvmha elsewhere, such as in /opt, or: chmod go+x {place}"
            raise Refused(f"users cannot read {path}, because {place} is closed to them", hint=hint)


def _notes(home: Path, config: Path) -> Iterator[str]:
    """Yield what is left for root to do; raise KvmhaError for a mistake in the roles."""
    path = role_file.path_in(config)
    holders = dict.fromkeys(grant.holder for grant in role_file.read(path))
    if not holders:
        yield f"Nobody has a role yet. Write {path}, such as: administrator: [alice, '%wheel']"
    for holder in holders:
        if not role_file.exists(holder):
            yield f"warning: {path} names {holder}, but this machine has no such user or group"
    if place := next(filter(_is_writable_by_user, [home, *home.parents]), None):
        hint = "let it belong to root, and remove the others' right to write"
        yield str(KvmhaError(f"warning: whoever can write to {place} can become root", hint=hint))
    if not (home / "_page/manifest.json").exists():
        hint = "install kvmha's wheel or RPM, or run cockpit/build; then repeat this command"
        yield str(KvmhaError("this copy of kvmha has no page for Cockpit", hint=hint))


def _is_writable_by_user(folder: Path) -> bool:
    status = folder.stat()
    is_shared = status.st_mode & stat.S_IWOTH or (status.st_gid and status.st_mode & stat.S_IWGRP)
    return bool(status.st_uid or (is_shared and not status.st_mode & stat.S_ISVTX))
