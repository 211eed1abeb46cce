"""Replace kvmha's functions and states with instructions if Salt's Python cannot run them.

Salt skips a module that it cannot load, and only reports that a function "is not available".
This module is inactive where kvmha works. It uses Python 3.6 syntax, so that it loads on SLES
15. ``_states`` and ``_runners`` contain links to it.
"""

import re
import sys
from pathlib import Path

from salt.exceptions import CommandExecutionError
from salt.utils.path import which

_KIND = Path(__file__).parent.name.strip("_")  # modules, states or runners
# On a server of SUSE Multi-Linux Manager our package is here.
_ON_SERVER = "/srv/salt/kvmha/code/" in __file__
_OURS = re.compile(r"^from kvmha", re.MULTILINE)
_NAME = re.compile(r'^__virtualname__ = "(\w+)"', re.MULTILINE)
_FUNCTION = re.compile(r"^def ([a-z]\w*)\(", re.MULTILINE)
_VERSION = re.compile(r'^__version__ = "(.+)"', re.MULTILINE)
_PACKAGES = {
    "zypper": "zypper install python{}{}-lxml",
    "apt-get": "apt-get install python3-lxml",
    "dnf": "dnf install python{}.{}-lxml",
}
_MEDIUM = "then restart Salt (without internet: the installation medium has the packages, too)"


def __virtual__() -> "bool | tuple[bool, str]":
    return bool(_REASON) or (False, "kvmha can run here")


def _reason() -> str:
    """Return why kvmha cannot run here and what to do, in one sentence; empty where it can."""
    if sys.version_info < (3, 10):  # noqa: UP036
        version = "{}.{}".format(*sys.version_info)
        return f"kvmha needs Python 3.10 or newer, and Salt has {version} here: {_newer_python()}"
    try:
        import lxml.etree  # noqa: F401, PLC0415
    except ImportError:
        return f"kvmha needs lxml in Salt's Python: {_install_lxml()}"
    try:
        import kvmha  # noqa: PLC0415
    except ImportError:
        return f"kvmha needs its library: {_get_library()}, then restart Salt"
    return _other_version(kvmha.__version__, Path(kvmha.__file__).parent)


def _other_version(loaded: str, library: Path) -> str:
    """Return what to do if ``library`` has another version than the one beside these modules."""
    folder = Path(__file__).parent
    expected = _version(folder.with_name(folder.name.replace(_KIND, "utils")) / "kvmha")
    if expected in ("", loaded):
        return ""
    start = f"the modules need kvmha {expected}, but Salt"
    if _version(library) != loaded:
        return f"{start} still has kvmha {loaded} in memory: restart Salt"
    return (
        f"{start} uses kvmha {loaded} from {library}: uninstall or upgrade that copy, "
        f"{_get_library()}, then restart Salt"
    )


def _version(library: Path) -> str:
    path = library / "__init__.py"
    return "".join(_VERSION.findall(path.read_text(encoding="utf-8"))) if path.exists() else ""


def _get_library() -> str:
    if _ON_SERVER:  # a sync would delete the server's own modules
        return "reinstall the package kvmha-formula"
    bundle = "venv-" if "/venv-salt-minion/" in sys.executable else ""
    program = "salt-run" if _KIND == "runners" else f"{bundle}salt-call"
    return f"run `{program} saltutil.sync_all`"


def _newer_python() -> str:
    if _ON_SERVER:
        return "server versions 5.1 and later include it. The form and highstates work without it"
    other = "install the Salt project's salt-minion package, which includes a newer Python"
    if _is_packaged() and which("zypper"):
        command = "zypper install python311-salt python311-lxml"
        return f"run `{command}`, {_MEDIUM}; if zypper finds no such package, {other}"
    return other


def _install_lxml() -> str:
    if _ON_SERVER:  # its container has no repositories, and gets a new /usr with each update
        download = "pip download --only-binary :all: --python-version {}.{} lxml"
        return (
            f"run `{download.format(*sys.version_info)}` on another machine, copy that file to "
            f"/root/lxml.whl on the server, run `{sys.executable} -m zipfile -e /root/lxml.whl "
            "/srv/salt/kvmha-lxml/_utils` there, then restart Salt"
        )
    if _is_packaged():
        for program, command in _PACKAGES.items():
            if which(program):
                return f"run `{command.format(*sys.version_info)}`, {_MEDIUM}"
    pip = "salt-pip" if sys.prefix.startswith("/opt/saltstack") else f"{sys.executable} -m pip"
    offline = "without internet: run `pip download lxml` on another machine, and install that file"
    return f"run `{pip} install lxml`, then restart Salt ({offline})"


def _is_packaged() -> bool:
    """Tell whether Salt runs on the Python of the distribution."""
    return sys.prefix == "/usr"


def _function(*_args: object, **_kwargs: object) -> None:
    raise CommandExecutionError(_REASON)


def _state(name: str, **_kwargs: object) -> "dict[str, object]":
    return {"name": name, "result": False, "changes": {}, "comment": _REASON}


def _runner(*_args: object, **_kwargs: object) -> "dict[str, object]":
    return {"retcode": 1, "problems": [_REASON]}


def _take_names() -> "list[str]":
    """Make this module answer for the functions of all files beside it that are kvmha's."""
    answer = {"states": _state, "runners": _runner}.get(_KIND, _function)
    names = set()
    for path in Path(__file__).parent.glob("*.py"):
        text = path.read_text(encoding="utf-8")
        if _OURS.search(text):
            names.update(_NAME.findall(text) or [path.stem])
            globals().update(dict.fromkeys(_FUNCTION.findall(text), answer))
    return sorted(names)


_REASON = _reason()
__virtual_aliases__ = _take_names() if _REASON else []
