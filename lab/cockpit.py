"""The real Cockpit, PAM and sudo in front of a master, without a change to this machine.

``start`` runs ``_serve`` in a mount namespace of its own. There it covers the system's folders
with overlays, installs kvmha as the manual does, adds the users, and starts cockpit-ws. The socket
is opened outside, so it is on this machine's 127.0.0.1 whichever network Cockpit is in.
"""

from __future__ import annotations

import json
import os
import pwd
import secrets
import shutil
import signal
import socket
import subprocess
import sys
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path

from kvmha.core import files
from lab import control, saltmaster
from lab.errors import LabError
from lab.model import CHECKOUT, LabSpec

USERS = {
    "admin": "administrator",
    "operator": "operator of web1",
    "viewer": "viewer",
    "stranger": "no role",
}
ROLES = "administrator: [admin]\nviewer: [viewer]\noperator:\n  operator: [web1]\n"
INSTALLED = Path("/usr/local/share/kvmha")
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
SERVER = Path("/usr/lib/cockpit/cockpit-ws")
_PACKAGES = "cockpit-ws cockpit-bridge cockpit-system sudo"
# Given a socket, cockpit-ws ends with 0 when it is idle, and expects to be started again.
_SERVE = f"while sh -c 'LISTEN_PID=$$ LISTEN_FDS=1 exec {SERVER} --no-tls' 3<&0; do :; done"
# Not ``-m``: typed by hand, outside of a namespace, that would change this machine.
_ENTRY = "import sys; from lab.cockpit import _serve; _serve(int(sys.argv[1]), sys.argv[2])"
_FIRST_LOOK = "kvmha overview --json-lines | head -n 2 >/dev/null"
_OWN_NAMESPACES = ("--net", "--pid", "--fork", "--kill-child", "--mount-proc")


@dataclass(frozen=True)
class Login:
    """Where Cockpit listens on 127.0.0.1, and the password of all ``USERS``."""

    port: int
    password: str

    @property
    def address(self) -> str:
        """The address of kvmha's page."""
        return f"http://127.0.0.1:{self.port}/kvmha"

    def text(self) -> str:
        """Return the lines that tell a person how to log in."""
        users = ", ".join(f"{name} ({role})" for name, role in USERS.items())
        return f"The page: {self.address}\n  users: {users}\n  password: {self.password}"


@dataclass(frozen=True)
class Cockpit:
    """A running Cockpit. Outside of a lab, it ends with ``stop`` or with its starter."""

    login: Login
    process: subprocess.Popen[str]
    config: Path

    def words(self, user: str = "root") -> list[str]:
        """Return the command words that run what follows as ``user``; not for a lab's Cockpit."""
        spaces = f"/proc/{self.process.pid}/ns"
        enter = [f"--mount={spaces}/mnt", f"--net={spaces}/net", f"--pid={spaces}/pid_for_children"]
        if user == "root":
            return ["nsenter", *enter, "env", f"PATH={PATH}", f"SALT_CONFIG_DIR={self.config}"]
        become = [f"--reuid={user}", "--regid=users", "--init-groups", "--reset-env"]
        return ["nsenter", *enter, "setpriv", *become]

    def path(self, path: str | Path) -> Path:
        """Return the name by which this process reaches Cockpit's file ``path``."""
        return Path(f"/proc/{self.process.pid}/root{path}")

    def stop(self) -> None:
        """End Cockpit, and all that its users have started."""
        self.process.communicate(timeout=20)


def build_page() -> None:
    """Bring ``_page`` up to date."""
    done = subprocess.run([CHECKOUT / "cockpit/build"], stdout=sys.stderr, check=False)
    if done.returncode:
        raise LabError("the page could not be built", "run cockpit/build; it needs npm")


def start(
    salt_run: Path, config: Path, log: Path, *, port: int = 0, inside: Sequence[str] = ()
) -> Cockpit:
    """Start Cockpit for the master that has the program ``salt_run`` and the folder ``config``.

    ``inside`` are the words that enter a lab. Without them, Cockpit has no network.
    """
    if not (SERVER.exists() and shutil.which("sudo")):
        hint = f"./demo --keep --install-only installs {_PACKAGES}, and starts no service"
        raise LabError("Cockpit or sudo is not installed", hint)
    with _listening(port) as listener, files.opened(log, "append") as errors:
        login = Login(listener.getsockname()[1], secrets.token_hex(8))
        process = subprocess.Popen(
            [
                *inside, "unshare", "--mount", *(() if inside else _OWN_NAMESPACES),
                "env", "-C", CHECKOUT, sys.executable, "-c", _ENTRY,
                str(listener.fileno()), salt_run,
            ],
            env={"PATH": PATH, "SALT_CONFIG_DIR": str(config)},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True,
            pass_fds=(listener.fileno(),), start_new_session=True,
        )  # fmt: skip
    print(login.password, file=process.stdin, flush=True)
    if not process.stdout.readline():
        process.communicate()
        raise LabError(f"Cockpit did not start: {control.log_tail(log)}", f"see {log}")
    return Cockpit(login, process, config)


def of_lab(spec: LabSpec, port: int = 0) -> Login:
    """Start Cockpit on the lab's master, unless it runs. It ends with the lab."""
    paths = spec.paths
    inside, record = control.inside(paths), paths.root / "cockpit.json"
    build_page()
    with suppress(FileNotFoundError, ConnectionRefusedError):
        login = Login(**json.loads(record.read_text()))
        socket.create_connection(("127.0.0.1", login.port)).close()
        if port not in (0, login.port):
            raise LabError(f"the page is on port {login.port} already", "leave out --port")
        return login
    salt_run = shutil.which("salt-run", path=saltmaster.environment(spec)["PATH"])
    log = paths.root / "cockpit.log"
    login = start(Path(salt_run), paths.salt_etc, log, port=port, inside=inside).login
    files.write(record, json.dumps(asdict(login)), mode=0o600)
    return login


def _listening(port: int) -> socket.socket:
    try:
        return socket.create_server(("127.0.0.1", port))
    except (OSError, OverflowError) as error:
        hint = "name another one with --port, or none"
        raise LabError(f"cannot listen on port {port}: {error}", hint) from None


def _run(*argv: str | Path, given: str = "") -> None:
    if subprocess.run(argv, input=given, text=True, stdout=sys.stderr, check=False).returncode:
        sys.exit(f"{' '.join(map(str, argv))} has failed")


def _cover_system() -> None:
    """Keep all changes in memory, and hide the sockets of this machine's services."""
    _run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    for folder in ("/etc", "/usr/local", "/var"):
        upper, work = (Path(f"/run/overlays{folder}/{name}") for name in ("upper", "work"))
        _run("mkdir", "-p", upper, work)
        options = f"lowerdir={folder},upperdir={upper},workdir={work}"
        _run("mount", "-t", "overlay", "-o", options, "overlay", folder)
    files.write("/etc/hosts", f"127.0.0.1 localhost {socket.gethostname()}\n")  # sudo looks it up
    files.write("/etc/cockpit/cockpit.conf", "[WebService]\nLoginTo = false\n")
    _run("rm", "-rf", "/var/cache/kvmha", "/usr/local/share/cockpit/kvmha")


def _add_users(password: str) -> None:
    for name in USERS:
        with suppress(KeyError):  # this machine's user of that name must not be opened to others
            _run("userdel", "--force", pwd.getpwnam(name).pw_name)
        _run("useradd", "-m", "-b", "/run/home", "-g", "users", "-s", "/bin/bash", name)
    _run("chpasswd", "-c", "SHA512", given="".join(f"{name}:{password}\n" for name in USERS))


def _install(salt_run: str) -> None:
    """Follow docs/how-to/command.md. Users could not read a checkout below /root."""
    _run("mkdir", "-p", INSTALLED, "/usr/local/bin")
    _run("mount", "--bind", CHECKOUT, INSTALLED)
    _run("ln", "-sf", INSTALLED / "_bin/kvmha", salt_run, "/usr/local/bin")
    roles = Path(os.environ["SALT_CONFIG_DIR"], "kvmha/roles.yaml")
    if not roles.exists():
        files.make_folder(roles.parent)
        files.write(roles, ROLES)
    _run("kvmha", "setup-access")


def _serve(listener: int, salt_run: str) -> None:
    os.umask(0o022)
    _cover_system()
    _add_users(input())
    _install(salt_run)
    server = subprocess.Popen(["sh", "-c", _SERVE], stdin=listener, stdout=sys.stderr, cwd="/")
    os.close(listener)
    print("ready", flush=True)
    if os.getpid() == 1:  # the end of this process ends all others
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # detached jobs leave no zombies
        sys.stdin.read()
    else:  # in a lab, the first look takes up to a minute
        subprocess.run(["sh", "-c", _FIRST_LOOK], check=False)
        server.wait()
