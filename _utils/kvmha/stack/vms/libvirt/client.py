"""The one interface to libvirt: docs/adr/0011-two-ways-to-libvirt-one-interface.md.

``Libvirt`` returns plain text and dataclasses, and raises one kind of error with either backend:
libvirt's Python binding where this Python can import it, and ``virsh`` elsewhere.
"""

from __future__ import annotations

import re
import shlex
import shutil
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any, TypeVar

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed
from kvmha.core.immutable import immutable
from kvmha.core.memo import cached_query
from kvmha.core.runner import Runner
from kvmha.stack.vms.domain.format import NAMESPACE
from kvmha.stack.vms.libvirt import format_virsh
from kvmha.stack.vms.libvirt.virsh import HINT, PROGRAM, Virsh, command_line, failed, last_error

if TYPE_CHECKING:
    from kvmha.stack.vms.libvirt.binding import Binding

SYSTEM = "qemu:///system"
PROOF = "proof@"  # begins the name of the domain that boots a backup, and of no VM
BINDING, VIRSH = "binding", "virsh"
# virDomainState of include/libvirt/libvirt-domain.h, as virsh names them
STATES = {
    0: "no state", 1: "running", 2: "idle", 3: "paused", 4: "in shutdown", 5: "shut off",
    6: "crashed", 7: "pmsuspended",
}  # fmt: skip
_ACTIVE = ("running", "idle", "paused", "in shutdown", "crashed", "pmsuspended")
# For each kind: the prefix of virsh's commands, and the binding's methods.
_PREFIX = {"domain": "", "network": "net-", "pool": "pool-"}
_LIST = {"domain": "listAllDomains", "network": "listAllNetworks", "pool": "listAllStoragePools"}
_FIND = {
    "domain": "lookupByName",
    "network": "networkLookupByName",
    "pool": "storagePoolLookupByName",
}
_DEFINE = {"domain": "defineXML", "network": "networkDefineXML", "pool": "storagePoolDefineXML"}
# Flags of include/libvirt: STATS_STATE; STATS_NOWAIT; AFFECT_LIVE; XML_INACTIVE
_STATE = 1
_STATE_AND_TRAFFIC = 1 | 16  # STATS_INTERFACE
_NO_WAIT = 1 << 29
_LIVE = 1
_INACTIVE = {"domain": 2, "network": 1, "pool": 1}
_FORCE = 4  # VIR_DOMAIN_DEVICE_MODIFY_FORCE
_ELEMENT = 2  # VIR_DOMAIN_METADATA_ELEMENT
_CONVERT, _ARGV = "domxml-to-native", "qemu-argv"
_STDIN, _MARK = "/dev/stdin", "==next=="
_DETACHED = ("setsid", "--fork", "--wait", "sh", "-c", 'trap "" HUP INT PIPE TERM; exec "$@" 2>&1')
# If the last option takes --help for its value, virsh runs the command. It must then find no VM.
_NO_LIBVIRT = {"VIRSH_DEFAULT_CONNECT_URI": "test:///dev/null"}

T = TypeVar("T")


@immutable
class Domain:
    """One domain of this host, with its state as virsh names it.

    ``received`` and ``sent`` are the bytes of all its network cards, if libvirt reports any.
    """

    name: str
    state: str
    received: int | None = None
    sent: int | None = None

    @property
    def active(self) -> bool:
        """Whether the domain has a QEMU process, even a paused one."""
        return self.state in _ACTIVE


@immutable
class Standing:
    """The state of a domain, network or pool: whether it is active, and has autostart set."""

    active: bool
    autostart: bool


def domains_of(stats: Mapping[str, Mapping[str, int]]) -> dict[str, Domain]:
    """Convert ``domstats`` results to Domain objects, without the domains of restore tests."""
    return {
        name: Domain(
            name,
            STATES.get(numbers.get("state.state", 0), "no state"),
            _traffic(numbers, "rx"),
            _traffic(numbers, "tx"),
        )
        for name, numbers in stats.items()
        if not name.startswith(PROOF)
    }


def _traffic(numbers: Mapping[str, int], direction: str) -> int | None:
    counts = [count for key, count in numbers.items() if key.endswith(f".{direction}.bytes")]
    return sum(counts) if counts or numbers.get("net.count") == 0 else None


class Libvirt:
    """The libvirt daemon of this host.

    ``uri`` defaults to that of the resource agent. ``backend`` is ``binding`` or ``virsh``; by
    default the binding, if it can be imported. A method's ``kind`` is ``domain``, ``network`` or
    ``pool``. If the daemon fails or refuses a request, methods raise CommandFailed with libvirt's
    message and a virsh command that reproduces it.
    """

    def __init__(self, runner: Runner, uri: str = SYSTEM, backend: str = "") -> None:
        self._runner = runner
        self._uri = self.cache_key = uri
        self._chosen, self._virsh = backend, Virsh(runner, uri)

    @property
    def uri(self) -> str:
        """The URI of the daemon."""
        return self._uri

    @property
    def backend(self) -> str:
        """``binding`` or ``virsh``."""
        return VIRSH if isinstance(self._backend, Virsh) else BINDING

    @cached_property
    def _backend(self) -> Binding | Virsh:
        """The backend. It is chosen at first use, since plain virsh commands need no binding."""
        from kvmha.stack.vms.libvirt.binding import Binding  # noqa: PLC0415 - ADR 80

        has_binding = self._chosen == BINDING if self._chosen else Binding.is_here()
        return Binding(self._uri) if has_binding else self._virsh

    # -- commands that always use virsh ----------------------------------------------------------

    @staticmethod
    def is_installed() -> bool:
        """Return True if this host has virsh."""
        return bool(shutil.which(PROGRAM))

    def version(self) -> str:
        """Return the version of the installed libvirt, without contacting the daemon."""
        return self._runner.run([PROGRAM, "--version"]).stdout.strip()

    def usage_error(self, *arguments: str) -> str:
        """Return virsh's syntax error for a command, without running it.

        The result is empty if the command is valid, or virsh is missing.
        """
        done = self._runner.attempt([PROGRAM, *arguments, "--help"], env=_NO_LIBVIRT)
        return done.output.partition("\n")[0] if done and done.returncode else ""

    def run(self, *arguments: str, xml: str | None = None, timeout: float = 60.0) -> str:
        """Run any virsh command and return its output; ``xml`` is its standard input.

        Use this for commands for which this class has no dedicated method.
        """
        return self._virsh.run(*arguments, xml=xml, timeout=timeout)

    def run_batch(self, commands: Sequence[Sequence[str]], *, timeout: float) -> list[str]:
        """Run ``commands`` in one virsh and return each output; raise if any prints an error."""
        script = f"; echo {_MARK}; ".join(map(shlex.join, commands))
        done = self._runner.run(command_line(self._uri, [script]), timeout=timeout, hint=HINT)
        outputs = done.stdout.split(_MARK)
        if done.stderr.strip() or len(outputs) != len(commands):  # the exit code is the last one's
            raise self.error([script], last_error(done.stderr))
        return [output.lstrip("\n") for output in outputs]

    def run_detached(self, script: str, *, timeout: float) -> str:
        """Run commands in a virsh that outlives this process; return its output with its errors."""
        argv = [*_DETACHED, "sh", PROGRAM, "--connect", self._uri, script]
        return self._runner.run(argv, ok=None, timeout=timeout).stdout

    def follow(self, script: str, on_output: Callable[[str], None], *, timeout: float) -> None:
        """Run commands in virsh, and pass each line to ``on_output`` as soon as it is printed."""
        argv = ["stdbuf", "-oL", PROGRAM, "--connect", self._uri, script]
        self._runner.follow(argv, on_output, timeout=timeout)

    def error(self, command: Sequence[str], message: str) -> CommandFailed:
        """Return the error to raise for a ``command`` whose output has libvirt's ``message``."""
        return failed(self._uri, command, message)

    # -- queries ---------------------------------------------------------------------------------

    def domains(self, *, traffic: bool = False) -> dict[str, Domain]:
        """Return all domains by name, except those of restore tests. Safe at any time.

        It takes one call, and does not wait for a domain that libvirt is busy with, such as one
        that starts. Nor does it query CPU times, for which libvirt waits as long as any QEMU hangs.
        """
        groups = _STATE_AND_TRAFFIC if traffic else _STATE
        options = ["--interface"] if traffic else []

        def ask(connection: Any) -> dict[str, dict[str, int]]:
            stats = connection.getAllDomainStats(groups, _NO_WAIT)
            return {domain.name(): numbers for domain, numbers in stats}

        command = ("domstats", "--state", *options, "--nowait", "--raw")
        return domains_of(self._call(command, ask, format_virsh.domstats))

    def is_active(self, name: str) -> bool:
        """Return True if the domain ``name`` has a process, even a paused one."""
        domain = self._cached_domains().get(name)
        return domain is not None and domain.active

    @cached_query
    def _cached_domains(self) -> dict[str, Domain]:
        return self.domains()

    def standing(self, kind: str) -> dict[str, Standing]:
        """Return the state of every domain, network or pool by name, with one call of virsh."""
        verb = f"{_PREFIX[kind]}list"

        def ask(connection: Any) -> dict[str, Standing]:
            # A transient object has no autostart, and libvirt fails the query.
            return {
                it.name(): Standing(bool(it.isActive()), bool(it.isPersistent() and it.autostart()))
                for it in getattr(connection, _LIST[kind])()
            }

        if not isinstance(self._backend, Virsh):
            return self._backend.call((verb, "--all"), ask)
        commands = (f"{verb} --all --name", f"{verb} --name", f"{verb} --all --name --autostart")
        output = self._backend.run(f"; echo {_MARK}; ".join(commands))
        there, active, autostart = (part.split() for part in output.split(_MARK))
        return {name: Standing(name in active, name in autostart) for name in there}

    def active(self, kind: str) -> set[str]:
        """Return the names of the active objects of ``kind``; empty if the query fails."""
        try:
            return {name for name, standing in self.standing(kind).items() if standing.active}
        except CommandFailed:
            return set()

    def xml(self, name: str, kind: str = "domain", *, inactive: bool = False) -> str:
        """Return libvirt's XML of the domain, network or pool ``name``, without secrets.

        With ``inactive``, return the definition that applies at its next start.
        """
        flags, more = (_INACTIVE[kind], ["--inactive"]) if inactive else (0, [])
        command = (f"{_PREFIX[kind]}dumpxml", name, *more)
        return self._call(command, _on(kind, name, lambda it: str(it.XMLDesc(flags))), str)

    def xmls(self, names: Sequence[str]) -> dict[str, str]:
        """Return the XML of several domains by name, with one call of virsh.

        virsh goes on after a failed command. That one is repeated alone, to raise its error.
        """
        parts: list[str] = []
        if isinstance(self._backend, Virsh) and len(names) > 1:
            commands = (f"dumpxml {shlex.quote(name)}; echo {_MARK}" for name in names)
            parts = self._backend.run("; ".join(commands)).split(_MARK)[:-1]
        read = dict(zip(names, parts, strict=True)) if len(parts) == len(names) else {}
        return {name: read.get(name, "").strip() or self.xml(name) for name in names}

    def volumes(self, pool: str) -> dict[str, str]:
        """Return name -> path of the volumes of an active pool, after a refresh."""
        self._act("pool", pool, "refresh", lambda it: it.refresh(0))
        paths = _on("pool", pool, lambda it: {v.name(): v.path() for v in it.listAllVolumes()})
        return self._call(("vol-list", pool), paths, format_virsh.volumes)

    def volume_xml(self, pool: str, name: str) -> str:
        """Return the XML of a volume."""
        xml = _on("pool", pool, lambda it: str(it.storageVolLookupByName(name).XMLDesc(0)))
        return self._call(("vol-dumpxml", "--pool", pool, name), xml, str)

    def cpu_models(self, arch: str) -> list[str]:
        """Return the CPU models that libvirt has a name for."""
        return self._call(("cpu-models", arch), lambda it: it.getCPUModelNames(arch), str.split)

    @cached_query
    def qemu_devices(self, arch: str) -> tuple[str, set[str]]:
        """Return the path of the default QEMU for ``arch``, and its names for devices."""
        text = self._call(("capabilities",), lambda it: str(it.getCapabilities()), str)
        root = xml_text.parse(text, "the output of virsh capabilities")
        qemu = str(root.xpath("string(guest/arch[@name=$arch]/emulator)", arch=arch))
        listed = self._runner.run([qemu, "-device", "help"], timeout=10).stdout if qemu else ""
        return qemu, set(re.findall(r'(?:name|alias) "([^"]+)"', listed))

    def conversion_errors(self, xmls: Sequence[str]) -> list[str]:
        """Run ``domxml-to-native`` on each XML in one virsh; return each error, empty if none.

        Of all failures, only a timeout raises an exception. The conversion has side effects on the
        host, so use the module ``dry_run``, which prevents them.
        """
        try:
            if isinstance(self._backend, Virsh) and len(xmls) > 1:
                return self._convert_all(xmls)
        except OSError:  # no room for the files
            pass
        except CommandFailed as error:
            if error.returncode is None:
                raise
        return [self._convert(xml) for xml in xmls]

    def _convert(self, xml: str) -> str:
        try:
            self._call(
                (_CONVERT, _ARGV, _STDIN), lambda it: it.domainXMLToNative(_ARGV, xml), str, xml
            )
        except CommandFailed as error:
            if error.returncode is None:
                raise
            return last_error(error.output)
        return ""

    def _convert_all(self, xmls: Sequence[str]) -> list[str]:
        with TemporaryDirectory() as folder:
            commands = []
            for number, xml in enumerate(xmls):
                with files.opened(path := f"{folder}/{number}", "create") as stream:
                    stream.write(xml.encode())
                commands.append(f"{_CONVERT} {_ARGV} {shlex.quote(path)}; echo --err {_MARK}")
            argv = command_line(self._uri, ["; ".join(commands)])
            printed = self._runner.run(argv, ok=None, timeout=60, hint=HINT).stderr
        *errors, rest = map(last_error, printed.split(f"error: {_MARK}"))
        return errors + [rest] * (len(xmls) - len(errors))  # virsh ends if it cannot connect

    # -- definitions -----------------------------------------------------------------------------

    def define(self, xml: str, kind: str = "domain") -> None:
        """Define a persistent object, or replace the definition of the one with that name."""
        command = (f"{_PREFIX[kind]}define", _STDIN)
        self._call(command, lambda connection: getattr(connection, _DEFINE[kind])(xml), str, xml)

    def undefine(self, name: str, kind: str = "domain") -> None:
        """Undefine a domain, network or pool. An active domain keeps running, as transient."""
        self._act(kind, name, "undefine", lambda it: it.undefine())

    def set_autostart(self, name: str, on: bool, kind: str = "domain") -> None:
        """Turn autostart on or off for a domain, network or pool."""
        command = (f"{_PREFIX[kind]}autostart", *([] if on else ["--disable"]), name)
        self._call(command, _on(kind, name, lambda it: it.setAutostart(int(on))), str)

    def build_pool(self, name: str) -> None:
        """Create the storage of a pool, such as its folder; never overwrites."""
        self._act("pool", name, "build", lambda it: it.build(0))

    def create_volume(self, pool: str, xml: str) -> None:
        """Make a volume in an active pool."""
        create = _on("pool", pool, lambda it: it.createXML(xml, 0))
        self._call(("vol-create", pool, _STDIN), create, str, xml)

    def delete_volume(self, pool: str, name: str) -> None:
        """Delete a volume with its data."""
        delete = _on("pool", pool, lambda it: it.storageVolLookupByName(name).delete(0))
        self._call(("vol-delete", "--pool", pool, name), delete, str)

    # -- running ---------------------------------------------------------------------------------

    def create(self, xml: str) -> None:
        """Start a transient domain from ``xml``."""
        self._call(("create", _STDIN), lambda connection: connection.createXML(xml, 0), str, xml)

    def start(self, name: str, kind: str = "domain") -> None:
        """Start a defined domain, network or pool."""
        self._act(kind, name, "start", lambda it: it.create())

    def destroy(self, name: str, kind: str = "domain") -> None:
        """Stop a domain, network or pool at once. For a domain, that is a hard power-off."""
        self._act(kind, name, "destroy", lambda it: it.destroy())

    def change(self, name: str, verb: str, *arguments: str, xml: str = "") -> None:
        """Change the running domain ``name``, but not its definition.

        ``verb`` is one of these virsh commands: setmem (in KiB), setvcpus, attach-device,
        detach-device, update-device (run with ``--force``), or metadata. ``xml`` is the device, or
        for metadata the element to store under kvmha's XML namespace.
        """
        calls: dict[str, Callable[[Any], object]] = {
            "setmem": lambda it: it.setMemoryFlags(int(arguments[0]), _LIVE),
            "setvcpus": lambda it: it.setVcpusFlags(int(arguments[0]), _LIVE),
            "attach-device": lambda it: it.attachDeviceFlags(xml, _LIVE),
            "detach-device": lambda it: it.detachDeviceFlags(xml, _LIVE),
            "update-device": lambda it: it.updateDeviceFlags(xml, _LIVE | _FORCE),
            "metadata": lambda it: it.setMetadata(_ELEMENT, xml, "kvmha", NAMESPACE, _LIVE),
        }
        if verb == "metadata":
            arguments = ("--uri", NAMESPACE, "--key", "kvmha", "--set", xml)
        force = ["--force"] if verb == "update-device" else []
        command = (verb, name, *(arguments or [_STDIN]), "--live", *force)
        self._call(command, _on("domain", name, calls[verb]), str, None if arguments else xml)

    def _act(self, kind: str, name: str, verb: str, call: Callable[[Any], object]) -> None:
        self._call((f"{_PREFIX[kind]}{verb}", name), _on(kind, name, call), str)

    def _call(
        self,
        command: tuple[str, ...],
        call: Callable[[Any], T],
        read: Callable[[str], T],
        xml: str | None = None,
    ) -> T:
        """Return ``call(connection)`` with the binding, and ``read(output)`` with virsh.

        ``command`` is that of virsh, and ``xml`` its standard input.
        """
        if not isinstance(self._backend, Virsh):
            return self._backend.call(command, call)
        return read(self._backend.run(*command, xml=xml))


def _on(kind: str, name: str, call: Callable[[Any], T]) -> Callable[[Any], T]:
    """Return a function that finds an object on a connection, and passes it to ``call``."""
    return lambda connection: call(getattr(connection, _FIND[kind])(name))
