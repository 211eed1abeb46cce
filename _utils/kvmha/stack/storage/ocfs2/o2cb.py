"""OCFS2's classic cluster stack on this node: its files, its service, what the kernel knows."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.storage_part import HasStorage
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.host import host, kernel, services
from kvmha.stack.storage.ocfs2 import desired_o2cb, format_o2cb

_ROOT = Path("/")
_CLUSTERS = "sys/kernel/config/cluster"
_HINT = "see: journalctl -b -u o2cb; dmesg"


def plan_files(runner: Runner, spec: HasStorage, config: str, root: Path = _ROOT) -> Plan:
    """Return what the files of this node lack; ``config`` is the path of o2cb's settings."""
    return desired_o2cb.plan_files(spec, _files(runner, config, root), config)


def apply_files(
    runner: Runner, spec: HasStorage, config: str, expect: str | None = None, root: Path = _ROOT
) -> Plan:
    """Write cluster.conf and the settings, and have the service start at boot."""
    observed = _files(runner, config, root)
    todo = desired_o2cb.plan_files(spec, observed, config)
    todo.refuse_stale(expect)
    addresses = [change.address for change in todo.changes]
    if any(address.startswith("cluster.conf:") for address in addresses):
        stanzas = format_o2cb.changed(
            format_o2cb.parse(observed.conf or ""), desired_o2cb.cluster(spec)
        )
        files.write(files.below(root, desired_o2cb.CONF), format_o2cb.render(stanzas))
    if any(address.startswith(f"sysconfig:{config}:") for address in addresses):
        text = sysconfig.edit(observed.config, config, todo.changes)
        files.write(files.below(root, config), text)
    for change in todo.changes:
        if change.address == f"file:{desired_o2cb.DROPIN}":
            files.write(files.below(root, desired_o2cb.DROPIN), change.new)
            runner.run(["systemctl", "daemon-reload"])
        elif change.address == f"service:{desired_o2cb.SERVICE}.enable":
            runner.run(["systemctl", "enable", desired_o2cb.SERVICE], hint="install ocfs2-tools")
    return todo


def plan_online(runner: Runner, spec: HasStorage, root: Path = _ROOT) -> Plan:
    """Return what makes this node a member of the cluster in the kernel. Changes nothing."""
    return desired_o2cb.plan_online(spec, _kernel(runner, spec.cluster.name, root))


def apply_online(
    runner: Runner, spec: HasStorage, expect: str | None = None, root: Path = _ROOT
) -> Plan:
    """Start the service, register the members, set the timeouts: what ``plan_online`` found."""
    todo = plan_online(runner, spec, root)
    todo.refuse_stale(expect)
    name = spec.cluster.name
    for change in todo.changes:
        _, _, subject = change.address.rpartition(":")
        if change.address == "ocfs2:stack":
            kernel.load(runner, ["ocfs2_stack_o2cb"], root)
            kernel.set_stack(desired_o2cb.STACK, root)
        elif subject == f"{desired_o2cb.SERVICE}.start":
            runner.run(["systemctl", "start", desired_o2cb.SERVICE], timeout=120, hint=_HINT)
        elif subject.endswith(".unregister"):
            runner.run(["o2cb", "unregister-cluster", str(change.old)], hint=_HINT)
        elif subject.endswith(".register"):
            runner.run(["o2cb", "register-cluster", name], hint=_HINT)
        elif subject in desired_o2cb.SETTINGS:
            _set(root / _CLUSTERS / name / desired_o2cb.SETTINGS[subject], str(change.new))
    return todo


def plan_absent(runner: Runner, spec: HasStorage, config: str, root: Path = _ROOT) -> Plan:
    """Return what takes this node out of the cluster. Raises KvmhaError while it mounts."""
    observed = _kernel(runner, spec.cluster.name, root)
    return desired_o2cb.plan_absent(spec, _files(runner, config, root), observed)


def apply_absent(
    runner: Runner, spec: HasStorage, config: str, expect: str | None = None, root: Path = _ROOT
) -> Plan:
    """Stop the service, take it out of the boot, and the cluster out of cluster.conf."""
    todo = plan_absent(runner, spec, config, root)
    todo.refuse_stale(expect)
    for change in todo.changes:
        if change.address.startswith("service:"):
            runner.run(
                ["systemctl", str(change.new), desired_o2cb.SERVICE], timeout=120, hint=_HINT
            )
        elif change.address.startswith("file:"):
            files.remove(files.below(root, desired_o2cb.DROPIN))
            runner.run(["systemctl", "daemon-reload"])
        else:
            path = files.below(root, desired_o2cb.CONF)
            stanzas = format_o2cb.parse(files.read(path) or "")
            files.write(path, format_o2cb.render(format_o2cb.without(stanzas, spec.cluster.name)))
    return todo


def status(runner: Runner, spec: HasStorage, root: Path = _ROOT) -> dict[str, Any]:
    """Return the stack, whether the service is active, members, settings, regions, mounts."""
    observed = _kernel(runner, spec.cluster.name, root)
    return {
        "stack": observed.stack,
        "active": observed.active,
        "nodes": {name: dict(values) for name, values in observed.nodes.items()},
        "settings": dict(observed.settings),
        "regions": observed.regions,
        "mounts": list(observed.mounts),
    }


def _files(runner: Runner, config: str, root: Path) -> desired_o2cb.ObservedFiles:
    # `systemctl show` says "generated" of an init script, whether it starts at boot or not.
    enabled = runner.run(["systemctl", "is-enabled", desired_o2cb.SERVICE], ok=None).stdout
    return desired_o2cb.ObservedFiles(
        conf=files.read(files.below(root, desired_o2cb.CONF)),
        config=files.read(files.below(root, config)),
        dropin=files.read(files.below(root, desired_o2cb.DROPIN)),
        enabled=enabled.split()[-1:] == ["enabled"],
    )


def _kernel(runner: Runner, name: str, root: Path) -> desired_o2cb.ObservedKernel:
    clusters = files.below(root, _CLUSTERS)
    folder = clusters / name
    mounts = [point for point, entry in host.mounts().items() if entry["type"] == "ocfs2"]
    return desired_o2cb.ObservedKernel(
        stack=kernel.stack(root),
        active=services.is_active(runner, desired_o2cb.SERVICE),
        nodes={node.name: _node(node) for node in _folders(folder / "node")},
        settings={key: _value(folder / path) for key, path in desired_o2cb.SETTINGS.items()},
        regions=len(_folders(folder / "heartbeat")),
        mounts=tuple(mounts),
        others=tuple(entry.name for entry in _folders(clusters) if entry.name != name),
    )


def _node(folder: Path) -> dict[str, str]:
    return {
        "ip_port": _value(folder / "ipv4_port"),
        "ip_address": _value(folder / "ipv4_address"),
        "number": _value(folder / "num"),
    }


def _folders(path: Path) -> list[Path]:
    return sorted(entry for entry in path.iterdir() if entry.is_dir()) if path.is_dir() else []


def _value(path: Path) -> str:
    return (files.read(path) or "").strip()


def _set(path: Path, value: str) -> None:
    try:
        files.set_value(path, value)
    except OSError as error:
        raise KvmhaError(
            f"the kernel rejected {value} for {path.name}: {error.strerror}",
            hint="unmount OCFS2 on every node first",
        ) from None
