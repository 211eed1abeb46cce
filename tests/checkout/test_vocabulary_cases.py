"""Every key of the pillar is used by a case or an example: nothing is there that nobody tried."""

from __future__ import annotations

import functools
from collections.abc import Iterator
from typing import Any

import yaml

from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import ClusterPart
from kvmha.model.schema.fields import class_of, fields_of
from kvmha.model.schema.xml_fields import kind_key
from kvmha.stack.corosync import export
from kvmha.stack.corosync import format_conf as corosync_conf
from tests.conftest import ROOT

FILES = sorted(
    [
        *(ROOT / "tests/cases").rglob("*.yaml"),
        *(ROOT / "pillar" / "examples").glob("*.sls"),
    ]
)
# Keys without a case, and why.
EXCEPTIONS = {
    "ClusterSpec.firewalld": "tests/contract/stack/host/test_firewall.py needs a real one",
    "Cluster.former_names": "tests/long/test_settings_live.py needs a cluster to rename",
    "ClusterSpec.backups": (
        "tests/contract/operations/config_backup/test_restore.py: a limit, no part of a document"
    ),
    "Storage.dlm_protocol": "tests/long/test_settings_live.py needs a running DLM",
    "Consent.adopt": "tests/contract/stack/disks/test_whose_disk.py needs real disks",
    "Deadlines.packages": "tests/long/test_maintenance_live.py needs an update that hangs",
    "Deadlines.reboot": "tests/long/test_maintenance_live.py needs a host that reboots",
    "Deadlines.queue": "tests/unit/jobs/test_lock.py needs a second process",
    "Monitor.reboot_timeout": "tests/unit/stack/vms/domain/test_desired_monitor.py has its pillars",
    "Sbd.watchdog_device": "tests/contract/stack/fencing/test_sbd_node.py needs a real device",
    "Time.max_skew": (
        "tests/unit/observing/problems/test_gates.py: a limit of a gate, no part of a document"
    ),
    "Vm.state": (
        "tests/contract/stack/resources/test_removal.py: a VM leaves a cluster that has it"
    ),
    **dict.fromkeys(
        ("ClusterSpec.allow", "Vm.allow"),
        "tests/salt/test_allow.py: what a run may do, no part of a document",
    ),
    "ClusterSpec.vm_commands": "tests/simulated/test_vm_deployments.py: it only refuses commands",
    **dict.fromkeys(
        (f"VmDefaults.{key}" for key in ("memory", "vcpus", "filesystem", "disks", "interfaces")),
        "tests/unit/stack/pillar/test_loader.py: they become keys of the VMs",
    ),
    "Deadlines.failover": "tests/unit/observing/problems/test_gates.py: how long gates wait",
}


def keys_of(cls: Any, done: set[Any]) -> Iterator[str]:
    """Yield ``Class.key`` for the class and all it is made of, each class once."""
    if cls in done:
        return
    done.add(cls)
    for name, meta in fields_of(cls):
        yield f"{cls.__name__}.{name}"
        if inner := class_of(meta):
            yield from keys_of(inner, done)


def kinds_of(cls: Any, done: set[Any]) -> Iterator[str]:
    """Yield ``Class=kind`` for every kind that objects of a class can be of."""
    if cls in done:
        return
    done.add(cls)
    if hasattr(cls, "TAGS"):
        yield from (f"{cls.__name__}={kind}" for kind in cls.TAGS)
    for _, meta in fields_of(cls):
        if inner := class_of(meta):
            yield from kinds_of(inner, done)


def used(cls: Any, data: Any) -> Iterator[str]:
    """Yield the keys and kinds that ``data``, an object of ``cls``, uses."""
    if not isinstance(data, dict):
        return
    if hasattr(cls, "TAGS"):
        key = kind_key(cls)
        yield f"{cls.__name__}={data.get(key, cls.__dataclass_fields__[key].default)}"
    for name, meta in fields_of(cls):
        if name not in data:
            continue
        yield f"{cls.__name__}.{name}"
        value = data[name]
        inner = class_of(meta)
        if meta.kind == "nvsets" and isinstance(value, dict):
            yield "NvSet.values"
        elif inner:
            for item in value if isinstance(value, list) else [value]:
                yield from used(inner, item)


def pillars(data: Any) -> Iterator[dict[str, Any]]:
    """Yield the pillars in a file: below ``kvmha``, a document itself, or changes of one.

    Changes are values by their places, such as ``vms[0].memory``.
    """
    if not isinstance(data, dict):
        return
    yield data.get("kvmha", data)
    changes = [(key, value) for key, value in data.items() if "." in key or "[" in key]
    for place, value in [*changes, *(data.get("changed") or {}).items()]:
        for step in reversed(place.split(".")):
            name, index, _ = step.partition("[")
            value = {name: [value] if index else value}  # noqa: PLW2901
        yield value


@functools.cache
def used_keys() -> set[str]:
    """Return all keys and kinds that cases and examples use."""
    uses = {"ClusterSpec.cib"}
    for path in FILES:
        for data in pillars(yaml.safe_load(path.read_text(encoding="utf-8"))):
            uses.update(used(ClusterSpec, data))
            uses.update(used(ClusterPart, data))
    for path in (ROOT / "tests/cases/corosync_export").rglob("*.conf"):
        document = corosync_conf.parse(path.read_bytes().decode(errors="surrogateescape"))
        uses.update(used(ClusterPart, export.export(document)))
    return uses


def test_every_key_and_kind_of_the_pillar_has_a_case():
    done: set[Any] = set()
    known = {
        *keys_of(ClusterSpec, done),
        *keys_of(ClusterPart, done),
        *kinds_of(ClusterSpec, set()),
    }
    missing = known - used_keys() - set(EXCEPTIONS)
    assert not missing, sorted(missing)


def test_no_exception_is_one_no_longer():
    assert not set(EXCEPTIONS) & used_keys()
