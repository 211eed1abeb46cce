"""The launcher, which runs modules of this library on a node without Salt.

Salt's cache can be cleared, and an update can replace its Python. So a deployment writes the
library as one zip file, and any change of the code is a change in the plan. Python and lxml are not
copied, because a copy would get no security updates.
"""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence

from kvmha.core.immutable import immutable

FOLDER = "/var/lib/kvmha/runtime"
LIBRARY, LAUNCHER = f"{FOLDER}/library.zip", f"{FOLDER}/launch"
COMMAND, COMMAND_MODULE = "/usr/local/sbin/kvmha", "kvmha.unattended.command.main"
_ENTRY = "kvmha.unattended.command.entry"
# /var may be noexec. Under SELinux, systemd runs env as unconfined_service_t, a shell as initrc_t.
LAUNCH = f"/usr/bin/env /bin/sh {LAUNCHER}"
RESET = ".service.reset"  # ends the address of the change that clears a timer's failed run
# How the addresses of changes begin that keep the services running, and are no setting.
UPKEEP = (f"file:{FOLDER}/", f"file:{COMMAND}", "service:kvmha-")
# Shell patterns, tried after the Python of the last deployment.
PYTHONS = (
    "/usr/lib/venv-salt-minion/bin/python",
    "/opt/saltstack/salt/bin/python3",
    "/usr/bin/python3",
    "/usr/bin/python3.[1-9][0-9]",
)
PROPERTIES = "Id,ActiveState,Result,NRestarts,ActiveEnterTimestampMonotonic"
_LOOP_RESTARTS, _STABLE_SECONDS = 3, 60

_LAUNCHER = """\
#!/bin/sh
# Managed by kvmha. Usage: sh launch [--check | --serve] MODULE [ARGUMENT...]
unset PYTHONHOME PYTHONPATH LD_LIBRARY_PATH
export KVMHA_LAUNCHER="$0" KVMHA_PACKAGES={packages}
# An open file stays readable after a deployment has replaced it.
exec 9<"${{0%/*}}/library.zip"
newline='
'
causes=
for python in {pythons}; do
    [ -x "$python" ] || continue
    if cause=$("$python" -s /proc/self/fd/9 --check lxml.etree yaml 2>&1 </dev/null); then
        exec "$python" -s /proc/self/fd/9 "$@"
    fi
    causes="$causes; $python: ${{cause##*"$newline"}}"
done
printf '%s\\n' "found no Python 3.10 or newer that loads kvmha, lxml and yaml$causes" >&2
exit 127
"""
OWN_PART = "finish-poweroff"  # the verb that the unit of a power-off runs


@immutable
class Service:
    """``name``.service, which needs ``modules``; ``files`` maps the paths of units to texts.

    ``unit`` is always active: the service itself, or its timer.
    """

    name: str
    unit: str
    modules: tuple[str, ...]
    files: Mapping[str, str]


def scripts(python: str, packages: Sequence[str]) -> dict[str, str]:
    """Return path -> text, for Salt's ``python``, which has lxml and yaml in ``packages``."""
    # In SUSE's bundle, python.original works only through the wrapper beside it.
    own = (python.removesuffix(".original"), f"{python.rpartition('/')[0]}/python3")
    pythons = " ".join(dict.fromkeys([*map(shlex.quote, own), *PYTHONS]))
    return {
        LAUNCHER: _LAUNCHER.format(pythons=pythons, packages=shlex.quote(":".join(packages))),
        COMMAND: f'#!/bin/sh\n# Managed by kvmha.\nexec {LAUNCH} {_ENTRY} "$@"\n',
    }


def fault(unit: Mapping[str, str], now: float, *, is_permanent: bool) -> str:
    """Return the fault of a unit with these ``PROPERTIES``, if any; ``now`` is monotonic."""
    state = unit.get("ActiveState")
    if not is_permanent:
        return f"failed in its last run ({unit.get('Result')})" if state == "failed" else ""
    age = now - int(unit.get("ActiveEnterTimestampMonotonic", 0)) / 1e6
    is_looping = int(unit.get("NRestarts", 0)) >= _LOOP_RESTARTS and age < _STABLE_SECONDS
    if is_looping and state in ("active", "activating"):
        return "keeps restarting"
    return "" if state == "active" else "is not running"
