"""Labs as objects, for tests: ``with Lab("x").up(nodes=3) as lab: lab.node("ha-host1").run(...)``.

Each verb returns when what it promises holds, or raises LabError that says what was missing.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import TracebackType
from typing import Any

from kvmha.core import files
from lab import control, evidence, images, needs, recipe, saltmaster, shell
from lab.build import build
from lab.errors import LabError
from lab.model import CHECKOUT, MAX_NODES, STATE_ROOT, LabSpec, check_name, paths_of
from lab.shell import PATIENCE, Command, Result

Say = Callable[[str], None]
JOB_PATIENCE = 3 * PATIENCE  # a deployment or a drill is many waits in a row
DEFAULT_PILLAR = CHECKOUT / "pillar/examples/lab.sls"


class Node:
    """One machine of a lab."""

    def __init__(self, lab: Lab, name: str) -> None:
        self.lab = lab
        self.name = name

    def run(self, command: Command, timeout: float = PATIENCE, check: bool = True,
            text: str | None = None) -> Result:  # fmt: skip
        """Run a command (argument list, or a line for the node's shell) as root.

        text: its standard input. check: raise CommandError when its status is not 0.
        """
        argv = [*self.lab.ssh_words(self.name), shell.as_line(command)]
        label = f"{self.name}: {shell.as_line(command)[:120]}"
        return shell.execute(argv, label, timeout, check, text=text)

    def state(self) -> dict[str, Any]:
        """Return power, boots and failed disks, as seen from outside."""
        nodes = self.lab.status()["nodes"]
        return dict(next(node for node in nodes if node["name"] == self.name))

    def wait(self, timeout: float = PATIENCE) -> None:
        """Wait until ssh answers."""
        deadline = time.monotonic() + timeout
        while not self.lab.ask("answers", node=self.name):
            if time.monotonic() > deadline:
                tail = control.log_tail(self.lab.paths.console(self.name))
                raise LabError(f"after {timeout:.0f} s {self.name} does not answer ssh: {tail}")
            time.sleep(0.3)

    def __repr__(self) -> str:
        return f"<Node {self.name} of lab {self.lab.name}>"


class Master:
    """The lab's Salt master: commands run beside it, with ``salt`` on the PATH."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab

    def run(self, command: Command, timeout: float = JOB_PATIENCE, check: bool = True,
            text: str | None = None) -> Result:  # fmt: skip
        """Run a command in the lab's namespaces; see :meth:`Node.run`."""
        argv = [*control.inside(self.lab.paths), "sh", "-c", shell.as_line(command)]
        label = f"master: {shell.as_line(command)[:120]}"
        environment = saltmaster.environment(self.lab.spec)
        return shell.execute(argv, label, timeout, check, environment=environment, text=text)

    def kill(self) -> None:
        """Crash the master and start it again; :meth:`Lab.wait_minions` waits for its minions."""
        self.off()
        self.on()

    def off(self) -> None:
        """Crash the master, and keep it off; :meth:`run` still works."""
        self.lab.ask("master_power", on=False)

    def on(self) -> None:
        """Start the master, unless it runs."""
        self.lab.ask("master_power", on=True)


class Lab:
    """A lab by its name, whether it is up or not.

    As a context manager it takes the lab down at the end.
    """

    def __init__(self, name: str = "lab", say: Say = lambda _: None) -> None:
        check_name(name)
        self.name = name
        self.paths = paths_of(name)
        self.master = Master(self)
        self._say = say

    @property
    def spec(self) -> LabSpec:
        """Return what was asked for when the lab was started."""
        return LabSpec.read(self.name)

    @property
    def nodes(self) -> list[Node]:
        """Return the nodes in order."""
        return [Node(self, name) for name in self.spec.node_names]

    def node(self, name: str) -> Node:
        """Return a node by its name; LabError when there is none."""
        known = self.spec.machines
        if name not in known:
            raise LabError(f"no node is called '{name}'", f"nodes: {', '.join(known)}")
        return Node(self, name)

    def is_up(self) -> bool:
        """Tell whether the lab's daemon is there."""
        return control.daemon_pid(self.paths) is not None

    # -- start and end ---------------------------------------------------------------------------

    def up(
        self, nodes: int = 3, salt: str = "3006", image: str = "prepared", mem: str = "1024M",
        pillar: Path | str | None = None, *, release: str = "", bmc: bool = False,
        iscsi: bool = False, nas: bool = False, kernel: str = "", stays: bool = True,
    ) -> Lab:  # fmt: skip
        """Boot the lab and wait until every minion answers ``test.ping``.

        ``release`` is the nodes' Debian; by default ``recipe.default_release()``.
        ``kernel`` is one of ``recipe.KERNELS``; by default ``recipe.default_kernel()``.
        ``bmc`` gives each node a board controller, see ``lab.bmc``. ``nas`` adds a machine for
        ``lab.nas``, which needs Debian 13, and for SMB the packaged kernel.
        Unless it ``stays``, the lab ends with this process at the latest.

        Images are built when they are not in the cache (minutes). Whatever goes wrong, Ctrl-C
        included, takes everything down again.
        """
        if self.is_up():
            hint = f"python -m lab down --name {self.name}"
            raise LabError(f"lab '{self.name}' is up already", hint)
        if not 1 <= nodes <= MAX_NODES:
            raise LabError(f"{nodes} nodes: 1 to {MAX_NODES} are possible")
        control.remove_leftovers()
        release = release or recipe.default_release()
        needs.check(bmc=bmc, iscsi=iscsi, sles=bool(recipe.release(release).sles))
        needs.allow_mappings(self._say)
        start = time.monotonic()
        pillar = _pillar_file(pillar)
        built = build(image, release, salt, kernel or recipe.default_kernel(), self._say)
        files.make_folder(STATE_ROOT, mode=0o700)
        files.make_folder(self.paths.root)
        spec = LabSpec(
            name=self.name, nodes=nodes, salt=salt, kind=image, mem=mem, pillar=pillar, bmc=bmc,
            iscsi=iscsi, nas=nas, release=release, beside=len(control.names()) - 1, **built,
        )  # fmt: skip
        spec.save()
        shell.write_ssh_config(spec)
        daemon = None
        try:
            daemon = control.start(spec)
            self._wait_up()
            if stays:
                daemon.let_go(self.paths)
        except BaseException:
            control.stop(self.paths)
            if daemon:
                daemon.wait_end()
            raise
        self._say(f"lab '{self.name}' is up: {time.monotonic() - start:.1f} s")
        return self

    def _wait_up(self) -> None:
        start = time.monotonic()
        while not self.is_up():
            if time.monotonic() > start + 120:
                tail = control.log_tail(self.paths.log)
                raise LabError(f"the lab's daemon did not start: {tail}", f"see {self.paths.log}")
            time.sleep(0.05)
        for node in self.nodes:
            node.wait()
            self._say(f"  {node.name} answers ssh: {time.monotonic() - start:.1f} s")
        self.wait_minions(since=start)

    def wait_minions(self, timeout: float = PATIENCE, since: float | None = None) -> None:
        """Wait until every minion answers ``test.ping``."""
        start = time.monotonic() if since is None else since
        spec = self.spec
        script = Path(__file__).parent / "ping.py"
        argv = [
            *control.inside(self.paths), f"{spec.venv}/bin/python", "-P", str(script),
            str(spec.paths.salt_etc), str(timeout), *spec.node_names,
        ]  # fmt: skip
        with subprocess.Popen(
            argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            env=saltmaster.environment(spec),
        ) as process:  # fmt: skip
            assert process.stdout and process.stderr
            for line in process.stdout:
                self._say(f"  {line.strip()} answers test.ping: {time.monotonic() - start:.1f} s")
            errors = process.stderr.read().strip().splitlines()
        if process.returncode:
            log = spec.paths.salt / "master.log"
            raise LabError(f"after {timeout:.0f} s: {errors[-1] if errors else '?'}", f"see {log}")

    def down(self) -> None:
        """End everything of the lab and remove its folder; nothing to do is fine."""
        control.stop(self.paths)

    def __enter__(self) -> Lab:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:  # fmt: skip
        try:
            if isinstance(error, Exception) and self.is_up():
                print(f"evidence: {self.evidence()}", file=sys.stderr)
        finally:
            self.down()

    # -- power -----------------------------------------------------------------------------------

    def kill(self, node: str) -> None:
        """Cut a node's power; it boots again by itself (``node(...).wait()`` waits for that)."""
        self.ask("power", node=node, to="kill")

    def off(self, node: str) -> None:
        """Cut a node's power and keep it off."""
        self.ask("power", node=node, to="off")

    def on(self, node: str, wait: bool = True) -> None:
        """Give a node power, and wait until ssh answers."""
        self.ask("power", node=node, to="on")
        if wait:
            self.node(node).wait()

    def reinstall(self, node: str) -> None:
        """Replace a node by a new machine of the same name; wait until ssh answers."""
        self.ask("power", node=node, to="reinstall")
        self.on(node)

    def reinstall_all(self, release: str) -> None:
        """Replace all nodes by bare machines with ``release``; wait until ssh answers."""
        image = images.image("bare", release, Path(self.spec.kernel))
        spec = replace(
            self.spec, release=release, kind="bare", image=str(image),
            repository=str(images.roots(release) / "apt"),
        )  # fmt: skip
        spec.save()
        shell.write_ssh_config(spec)
        for node in spec.node_names:
            self.ask("power", node=node, to="reinstall")
            self.on(node, wait=False)
        for node in spec.node_names:
            self.node(node).wait()

    def freeze(self, node: str) -> None:
        """Stop a node in its tracks; it neither answers nor resets its connections."""
        self.ask("power", node=node, to="freeze")

    def thaw(self, node: str) -> None:
        """Let a frozen node go on."""
        self.ask("power", node=node, to="thaw")

    # -- faults ----------------------------------------------------------------------------------

    def cut(self, node: str, peer: str) -> None:
        """Drop all traffic between two nodes, both ways, until :meth:`heal`."""
        self.ask("cut", node=node, peer=peer)

    def heal(self) -> None:
        """Undo every cut."""
        self.ask("heal")

    def disk_fail(self, node: str, disk: str) -> None:
        """Give a node I/O errors on a shared disk, until :meth:`disk_heal`, reboots included."""
        self._switch_disk(node, disk, failed=True)

    def disk_hang(self, node: str, disk: str) -> None:
        """Make a node's I/O on a shared disk wait, until :meth:`disk_heal` or its next boot."""
        _check_disk(disk)
        suspend = ["dmsetup", "suspend", "--nolockfs", "--noflush", f"lab-{disk}"]
        self.node(node).run(suspend)

    def disk_refuse_writes(self, node: str, disk: str) -> None:
        """Fail a node's writes to a shared disk, until :meth:`disk_heal` or its next boot.

        It needs the packaged kernel, which has dm-flakey.
        """
        _check_disk(disk)
        name, flakey = f"lab-{disk}", "s/linear.*/& 0 3600 1 error_writes/; s/linear/flakey/"
        self.node(node).run(
            f"dmsetup table {name} | sed '{flakey}' | dmsetup load {name} && "
            f"dmsetup resume --nolockfs --noflush {name}"
        )

    def disk_heal(self, node: str, disk: str) -> None:
        """End each fault of a disk; I/O that waited is then done."""
        self._switch_disk(node, disk, failed=False)

    def disk_grow(self, node: str, disk: str) -> None:
        """Enlarge a disk of ``recipe.HIDDEN_MIB``: for ``node`` now, for others when they boot."""
        _check_disk(disk)
        files.write(self.paths.grown(disk), "")
        self.node(node).run(["lab-disk", "grow", disk])

    def san_path_fail(self) -> None:
        """Make the second portal of the iSCSI target silent, until :meth:`san_path_heal`."""
        self.ask("san_path", up=False)

    def san_path_heal(self) -> None:
        """End :meth:`san_path_fail`."""
        self.ask("san_path", up=True)

    def san_stall(self) -> None:
        """Make the iSCSI target silent on all portals, until :meth:`san_resume`."""
        self.ask("san_stall", is_stalled=True)

    def san_resume(self) -> None:
        """End :meth:`san_stall`. The nodes must log in again."""
        self.ask("san_stall", is_stalled=False)

    def _switch_disk(self, node: str, disk: str, failed: bool) -> None:
        _check_disk(disk)
        self.ask("mark_disk", node=node, disk=disk, failed=failed)
        if self.node(node).state()["power"] == "on":
            self.node(node).run(["lab-disk", "fail" if failed else "heal", disk])

    # -- looking ---------------------------------------------------------------------------------

    def status(self) -> dict[str, Any]:
        """Return the nodes' power, boots and failed disks, the cuts, whether the master runs."""
        return dict(self.ask("status"))

    def evidence(self, folder: Path | str | None = None) -> Path:
        """Collect journals, cluster state, consoles and logs into one folder; return it."""
        return evidence.collect(self, Path(folder) if folder else None)

    def ask(self, verb: str, **arguments: object) -> Any:
        """Ask the daemon; for the verbs above."""
        return control.request(self.paths, verb, **arguments)

    def ssh_words(self, node: str) -> list[str]:
        """Return the command words that run what follows on a node."""
        self.node(node)
        return [*control.inside(self.paths), *shell.ssh_words(self.spec, node)]


def _check_disk(disk: str) -> None:
    if disk not in recipe.SHARED_DISKS:
        known = ", ".join(recipe.SHARED_DISKS)
        raise LabError(f"no shared disk is called '{disk}'", f"disks: {known}")


def _pillar_file(path: Path | str | None) -> str:
    if path is None:
        return str(DEFAULT_PILLAR) if DEFAULT_PILLAR.is_file() else ""
    if not Path(path).is_file():
        raise LabError(f"there is no pillar file {path}")
    return str(Path(path).resolve())
