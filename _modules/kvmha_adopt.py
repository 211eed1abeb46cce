"""Adopt existing clusters and VMs: the node side of ``kvmha.adopt`` and ``kvmha.adopt_vm``."""

import copy
import logging
from collections.abc import Callable, Mapping
from typing import Any

from salt.exceptions import CommandExecutionError

from kvmha.adoption import system as adoption
from kvmha.compat.system_functions import former_functions
from kvmha.core import files, secrets
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.host import platforms
from kvmha.host import system as host
from kvmha.pacemaker import retries
from kvmha.pacemaker.domains import PAGE
from kvmha.pacemaker.system_domains import adopted
from kvmha.pillar import load, load_own
from kvmha.pillar.document import files_beside, own_document, with_passwords
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors
from kvmha.vms.adopt import desired as adopt
from kvmha.vms.adopt import system as adopt_system
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain
from kvmha.vms.firmware import system as firmware

__virtualname__ = "kvmha_adopt"
__grains__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]

# Who plans for each part of ``as_found``.
_PLANS = {
    "packages": ("kvmha.packages_plan",),
    "hosts": ("kvmha.names_plan",),
    "firewall": ("kvmha.firewall_plan",),
    "corosync": ("corosync.plan",),
    "sbd": ("sbd.plan", "sbd.device_plan"),
    "libvirt": ("libvirt_domain.host_plan",),
    "services": ("kvmha.services_plan",),
    "fencing": ("pacemaker.plan",),
}

log = logging.getLogger(__name__)
__virtual__ = virtual(globals())


@user_errors
def cluster() -> dict[str, Any]:
    """Return this node's cluster configuration for ``salt-run kvmha.adopt``.

    Needs no pillar. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.cluster
    """
    return adoption.read(Runner(), platforms.for_grains(__grains__).sbd_config)


@user_errors
def differences(spec: dict[str, Any] | None = None) -> dict[str, list[str]]:
    """List the changes that each entry of ``as_found`` holds back. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The changes for each entry, and under ``anyway`` those that apply regardless.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.differences
    """
    document = own_document(__pillar__, spec)
    parts = load(document).as_found
    anyway = [line for part in _PLANS for line in _changes(document, part)]
    lines = {
        part: _changes({**document, "as_found": [other for other in parts if other != part]}, part)
        for part in parts
    }
    return {"anyway": anyway} | {
        part: [line for line in listed if line not in anyway] for part, listed in lines.items()
    }


@user_errors
def observe(vm: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the state of a VM in libvirt on this node and in the cluster. Changes nothing.

    :param str vm: Name of the VM.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_adopt.observe web9
    """
    if "/" in vm:
        raise KvmhaError(f"{vm} is not a valid VM name", hint="see: virsh list --all")
    for other in (key for key, name in adopted(host.cib()).items() if name == vm):
        raise KvmhaError(f"{vm} is already in the cluster as {other}", hint=f"see {PAGE}")
    observed = adopt_system.observe(Runner(), vm)
    status = __salt__["pacemaker.status"]()
    for resource in status.get("resources", ()):
        if resource["id"] == f"vm-{vm}":
            observed["resource"] = "managed" if resource.get("managed", True) else "unmanaged"
    observed["hosts"] = retries.hosts(status, f"vm-{vm}")
    placed = {}
    for filesystem in load_own(__pillar__, spec).storage.filesystems:
        path = f"{filesystem.mount}/{vm}/{vm}.xml"
        if host.type_at(filesystem.mount) == filesystem.type:
            placed[filesystem.name] = secrets.without_passwords(files.read(path) or "")
    observed["placed"] = {name: adopt.harmless(text) for name, text in placed.items() if text}
    return observed


@user_errors
def list_reachable(paths: list[str], bridges: list[str], networks: list[str]) -> dict[str, Any]:
    """Report which of the given paths, bridges and networks exist on this node.

    Only locations that may hold VM disks or firmware are checked, so the caller cannot probe for
    other files. Changes nothing.

    :param list paths: Paths of disks and firmware files.
    :param list bridges: Names of host bridges.
    :param list networks: Names of libvirt networks.
    :return: Those that exist, and under ``lacks`` the packages missing for UEFI and a TPM.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_adopt.list_reachable '[/srv/vmstore/web9/disk.raw]' '[br0]' '[]'
    """
    reached = adopt_system.reach(Runner(), load_own(__pillar__), paths, bridges, networks)
    packages = platforms.for_grains(__grains__).optional
    return reached | {"lacks": {name: [*packages[name]] for name in firmware.missing_features()}}


@user_errors
def other_changes(vm: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the pending Pacemaker changes, leaving out one VM. Changes nothing.

    :param str vm: Name of the VM.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.other_changes web9
    """
    document: Any = copy.copy(own_document(__pillar__, spec))
    document["vms"] = [item for item in document.get("vms") or () if item.get("name") != vm]
    return dict(__salt__["pacemaker.plan"](spec=document, part="vms"))


@user_errors
@disruptive("adds a cluster resource for {vm}", hits="vm")
def add_resource(
    vm: str, item: dict[str, Any], live: bool = False, spec: dict[str, Any] | None = None
) -> dict[str, Any]:
    """Add the VM's resource to the CIB; with ``live``, as an unmanaged resource.

    :param str vm: Name of the VM.
    :param dict item: The VM's entry for ``vms`` in the pillar.
    :param bool live: Adopt the VM while it keeps running. Default: ``False``.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str confirm: The VM's name again, as confirmation.
    :param bool test: Only report what would be done. Default: the minion's test mode.
    :return: The result of ``pacemaker.apply``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.add_resource web9 '{name: web9, ...}' confirm=web9
    """
    whole = _with_item(own_document(__pillar__, spec), item)
    if live:
        cib = whole["cib"] = dict(whole.get("cib") or {})
        held = {"id": f"vm-{vm}", "meta": {"is-managed": "false"}}
        cib["resources"] = [*(cib.get("resources") or ()), held]
    return dict(__salt__["pacemaker.apply"](spec=whole, part="vms", allow="resource_restart"))


@user_errors
@disruptive("writes the XML of {vm} to its shared filesystem", hits="vm")
def write_xml(vm: str, item: dict[str, Any], spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Write the VM's domain XML, merged with its pillar settings, to its shared filesystem.

    :param str vm: Name of the VM.
    :param dict item: The VM's entry for ``vms`` in the pillar.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str confirm: The VM's name again, as confirmation.
    :param bool test: Only report what would be done. Default: the minion's test mode.
    :return: ``written``, the path of the file.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.write_xml web9 '{name: web9, ...}' confirm=web9
    """
    document = _with_item(own_document(__pillar__, spec), item)
    cluster = load(with_passwords(document, __pillar__))
    vm_spec = domain_desired.find(cluster, vm)
    path = domain_desired.xml_path(cluster, vm_spec)
    text = adopt_system.xml(Runner(), vm, inactive=True, secrets=True)
    xml_root = adopt.adopted_xml(cluster, vm_spec, domain.parse(text))
    files.write(path, domain.render(xml_root), mode=0o600)
    return {"written": path}


@user_errors
@disruptive("shuts {vm} down", hits="vm")
def shut_down(vm: str, timeout: float) -> dict[str, Any]:
    """Shut down a VM gracefully, without ever forcing it off.

    :param str vm: Name of the VM.
    :param float timeout: Time to wait, in seconds.
    :param str confirm: The VM's name again, as confirmation.
    :param bool test: Only report what would be done. Default: the minion's test mode.
    :return: ``off``, the name of the VM.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.shut_down web9 180 confirm=web9
    """
    adopt_system.shut_down(
        Runner(), vm, timeout=timeout, on_progress=lambda line: log.info("%s", line)
    )
    return {"off": vm}


@user_errors
@disruptive("undefines {vm} in libvirt on this node", hits="vm")
def undefine(vm: str) -> dict[str, Any]:
    """Undefine a VM in libvirt on this node; a running VM keeps running.

    Its UEFI variables and TPM state move to the directory of the XML that ``write_xml`` wrote.

    :param str vm: Name of the VM.
    :param str confirm: The VM's name again, as confirmation.
    :param bool test: Only report what would be done. Default: the minion's test mode.
    :return: ``released``, the name of the VM.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.undefine web9 confirm=web9
    """
    adopt_system.release(Runner(), load_own(__pillar__), vm)
    return {"released": vm}


@user_errors
@disruptive("hands {vm} over to the cluster, which may stop or move it", hits="vm")
def manage_resource(vm: str) -> dict[str, Any]:
    """Let the cluster manage the VM's resource.

    :param str vm: Name of the VM.
    :param str confirm: The VM's name again, as confirmation.
    :param bool test: Only report what would be done. Default: the minion's test mode.
    :return: ``managed``, the name of the VM.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_adopt.manage_resource web9 confirm=web9
    """
    adopt_system.manage(Runner(), f"vm-{vm}")
    return {"managed": vm}


def _with_item(document: Mapping[str, Any], item: dict[str, Any]) -> dict[str, Any]:
    """Return ``document`` with the VM ``item``, which names no file: anybody may have sent it."""
    paths = files_beside({"vms": [item]}, __pillar__)
    adopt.refuse_elsewhere(load_own(__pillar__), paths)
    return adopt.with_vm(document, item)[0]


globals().update(former_functions(globals()))


def _changes(document: Mapping[str, Any], part: str) -> list[str]:
    lines = []
    for function in _PLANS[part]:
        try:
            lines += [
                change.text() for change in Plan.from_dict(__salt__[function](document)).changes
            ]
        except CommandExecutionError as error:
            lines.append(str(error))
    return lines
