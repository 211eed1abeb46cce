"""Create, change and delete VMs without editing the pillar.

kvmha keeps each of these VMs in a file of its own, ``kvmha/CLUSTER/vms/NAME.yaml`` next to the
master's configuration. Its external pillar adds them to the pillar key ``vms``.
"""

import json
from collections.abc import Callable
from typing import Any

from kvmha.core.secrets import without_secrets
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import typed
from kvmha.jobs.salt_run import job, names_in

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def create_vm(
    name: str,
    *,
    image: str = "",
    memory: str | int = "",
    vcpus: int | None = None,
    disk: str | list[str] = "",
    bridge: str | list[str] = "",
    ssh_key: str = "",
    tags: str | list[str] | None = None,
    settings: dict[str, Any] | None = None,
    save_only: bool = False,
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
    details: bool = False,
) -> dict[str, Any]:
    """Create a VM, and wait until it runs. ``vm_defaults`` supplies the settings left out.

    :param str name: Name of the new VM.
    :param str image: Image for the first disk: a file in ``salt://images``, a URL, or a path on
        the nodes. Default: a blank disk.
    :param memory: Memory size, such as ``4GiB``.
    :param int vcpus: Number of virtual CPUs.
    :param disk: Size of each disk: ``40GiB,100GiB``.
    :param bridge: Bridge of each network interface: ``br0,br1``.
    :param str ssh_key: Public key for the image's default user, or its file on the master. The
        image needs cloud-init.
    :param tags: Tags: ``prod,web``.
    :param dict settings: Any other keys of the pillar's ``vms``.
    :param bool save_only: Only add the VM to the pillar, and do not deploy. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param bool details: List each change on a line of its own. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.create_vm web2 image=leap.qcow2 memory=4GiB disk=40GiB bridge=br0
    """
    given: dict[str, Any] = {"image": image, "memory": memory, "vcpus": vcpus, "disk": disk}
    given |= {"bridge": bridge, "ssh_key": ssh_key, "tags": tags, "settings": settings}
    modes = {"save_only": save_only, "test": test, "details": details}
    return _job("create_vm", name, given, minion, allow, **modes)


@typed
def set_vm(
    name: str,
    *,
    memory: str | int = "",
    vcpus: int | None = None,
    disk: str | list[str] = "",
    bridge: str | list[str] = "",
    tags: str | list[str] | None = None,
    settings: dict[str, Any] | None = None,
    save_only: bool = False,
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
    details: bool = False,
) -> dict[str, Any]:
    """Change a VM, live where that is possible. Other changes wait for its next start.

    For a VM in a pillar file that people wrote, it prints the lines to change, and exits with 1.
    A new clone, or another VM with a saved entry, is added to the pillar.

    :param str name: Name of the VM.
    :param memory: Memory size, such as ``4GiB``.
    :param int vcpus: Number of virtual CPUs.
    :param disk: Size of each disk, from the first one on: ``40GiB,100GiB``. A further size adds
        a disk.
    :param bridge: Bridge of each network interface, from the first one on: ``br0,br1``. A further
        bridge adds an interface.
    :param tags: All its tags: ``prod,web``.
    :param dict settings: Any other keys of the pillar's ``vms``. Mappings are merged, lists are
        replaced, and ``null`` removes a key.
    :param bool save_only: Only change the pillar, and do not deploy. Default: False.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Permitted disruption, as in ``kvmha.deploy``.
    :param bool details: List each change on a line of its own. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.set_vm web2 memory=8GiB disk=40GiB,100GiB
        salt-run kvmha.set_vm web2 settings='{prefer: [ha-host2]}'
    """
    given = {"memory": memory, "vcpus": vcpus, "disk": disk, "bridge": bridge, "tags": tags}
    modes = {"save_only": save_only, "test": test, "details": details}
    return _job("set_vm", name, given | {"settings": settings}, minion, allow, **modes)


@typed
def delete_vm(
    name: str,
    confirm: str = "",
    test: bool = False,
    minion: str = "",
    allow: str | dict[str, Any] = "",
    *,
    details: bool = False,
) -> dict[str, Any]:
    """Shut a VM down, and delete it with its disk files and snapshots. Its backups are kept.

    For a VM in a pillar file that people wrote, it prints the lines to change, and exits with 1.

    :param str name: Name of the VM.
    :param str confirm: The VM's name. Required to make changes.
    :param bool test: Only show the plan. Default: False.
    :param str minion: A node whose pillar is used; needed with several clusters.
    :param allow: Must permit ``data_loss`` for the VM.
    :param bool details: List each change on a line of its own. Default: False.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.delete_vm web2 confirm=web2 allow='{data_loss: [web2]}'
    """
    return _job("delete_vm", name, {}, minion, allow, confirm=confirm, test=test, details=details)


def _job(
    function: str, name: str, given: dict[str, Any], minion: str, allow: Any, **modes: Any
) -> dict[str, Any]:
    """Run the job of ``function``; ``given`` has the arguments that describe the VM."""
    from kvmha.operations.deployment.vm_entries import on_master
    from kvmha.operations.deployment.vm_entries.desired import Options
    from kvmha.operations.plans.outline_vms import summarized

    works: dict[str, Callable[..., dict[str, Any]]] = {
        "create_vm": on_master.create,
        "set_vm": on_master.change,
        "delete_vm": on_master.delete,
    }
    work = summarized(works[function], details=modes.pop("details"))
    words = _words(function, name, **given, minion=minion)
    modes["command"] = on_master.Command(name, words, allow, modes.pop("save_only", False))
    if given:
        modes["options"] = Options(
            memory=given["memory"],
            vcpus=given["vcpus"],
            disks=_items(given["disk"]),
            bridges=_items(given["bridge"]),
            tags=None if given["tags"] is None else names_in(given["tags"]),
            image=given.get("image", ""),
            ssh_keys=given.get("ssh_key", ""),
            settings=given["settings"] or {},
        )
    return job(__opts__, __context__, function, work, minion, applies_pillar=True, **modes)


def _items(given: str | list[str]) -> tuple[str, ...]:
    """Return the items of a list, or of a text with commas; two may be equal."""
    listed = given.split(",") if isinstance(given, str) else given
    return tuple(item.strip() for item in listed) if given else ()


def _words(*words: str, **given: Any) -> tuple[str, ...]:
    """Return a command's words for a hint. A value that may have a secret becomes ``...``."""

    def text(value: Any) -> str:
        if without_secrets(value) != value:
            return "..."
        return json.dumps(value, default=str) if isinstance(value, dict | list) else str(value)

    return (*words, *(f"{key}={text(it)}" for key, it in given.items() if it not in ("", None)))
