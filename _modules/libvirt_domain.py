"""Manage the disks and domain XML of VMs on shared filesystems, and configure libvirt.

Starting and stopping VMs is left to the cluster.
"""

from functools import partial
from typing import Any

from kvmha.core import files, limits
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import own_path, user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.pillar import load_own
from kvmha.stack.vms.actions.definition import definition, offers
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import desired_xml
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.libvirt.client import Libvirt

__opts__: dict[str, Any]
__pillar__: dict[str, Any]

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None, vm: str = "", live: bool = False) -> dict[str, Any]:
    """Plan the changes to a VM's directory, disks and domain XML. Changes nothing.

    If the filesystem is not mounted on this node, the plan lists everything as missing and
    includes a note.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str vm: Name of the VM.
    :param bool live: Also change the VM if it is running on this node. Default: ``False``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 libvirt_domain.plan vm=web1
    """
    return handlers.domain.Domain(_here(spec), vm, live).plan().to_dict()


@user_errors
def apply(
    spec: dict[str, Any] | None = None,
    vm: str = "",
    expect: str | None = None,
    live: bool = False,
) -> dict[str, Any]:
    """Create a VM's directory and missing disks, and write its domain XML.

    Existing disks are never overwritten. A volume or device is written only if it is blank, was
    left incomplete by an earlier run, or is listed in ``consent:overwrite``. An unattended
    installer runs once, as a task on this node, and the call waits for it.

    Changes take effect at the next VM start. With ``live``, changes to balloon memory, the
    current number of vCPUs, disks and network interfaces take effect immediately where possible.
    That includes unplugging, and changes that the VM has refused in a deployment.

    The VM's filesystem must be mounted on this node. A lock on it makes concurrent calls safe: a
    second node waits and then plans again, or fails after ten seconds.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str vm: Name of the VM.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :param bool live: Also change the VM if it is running on this node. Default: ``False``.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 libvirt_domain.apply vm=web1
    """
    return handlers.domain.Domain(_here(spec), vm, live).apply(expect).to_dict()


@user_errors
def running_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the changes that the VMs running on this node take without a restart. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.running_plan
    """
    return handlers.domain.RunningVms(_here(spec)).plan().to_dict()


@user_errors
def running_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Change balloon memory, vCPUs, disks and network interfaces of the VMs running on this node.

    Waits up to two minutes for their domain XML to be written. A change that a VM refuses takes
    effect at its next start.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.running_apply
    """
    return handlers.domain.RunningVms(_here(spec)).apply(expect).to_dict()


@user_errors
def export(xml: str = "", vm: str = "", text: str = "") -> dict[str, Any]:
    """Convert a libvirt domain to a pillar entry. Changes nothing.

    Specify exactly one of ``xml``, ``text`` and ``vm``, a domain on this host. The first two
    need neither a pillar nor libvirt. Elements without a pillar key are exported under ``raw``.
    Passwords of graphical consoles are omitted, as are ``os.cmdline``, QEMU arguments and
    firmware strings that contain a password. Planning the result against the same XML shows no
    changes.

    :param str xml: Path of a domain XML file; only with ``salt-call``.
    :param str vm: Name of the VM.
    :param str text: Domain XML.
    :return: ``vms`` with one entry, to put under ``kvmha``.

    CLI Example:

    .. code-block:: bash

        salt-call --local libvirt_domain.export xml=/srv/vmstore/web1/web1.xml --out=yaml
        salt ha-host1 libvirt_domain.export vm=web1 --out=yaml
    """
    if [bool(xml), bool(vm), bool(text)].count(True) != 1:
        hint = "specify one of xml=PATH, vm=NAME and text=XML"
        raise KvmhaError("expected exactly one domain to export", hint=hint)
    saved = files.read_bytes(own_path(__opts__, xml), limits.DOMAIN) if xml else text
    domain_xml = Libvirt(Runner()).xml(vm) if vm else saved
    if domain_xml is None:
        raise KvmhaError(f"{xml} does not exist", hint="virsh dumpxml NAME --inactive > FILE")
    return {"vms": [desired_xml.export(domain_format.parse(domain_xml, where=xml or vm or "text"))]}


@user_errors
def host_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the changes to libvirt's configuration on this node. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.host_plan
    """
    return handlers.libvirt_host.Settings(_here(spec)).plan().to_dict()


@user_errors
def host_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write qemu.conf and related settings, and restart the libvirt daemon if it is running.

    VMs keep running during the restart. With SELinux, kvmha's policy module is installed first.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.host_apply
    """
    return handlers.libvirt_host.Settings(_here(spec)).apply(expect).to_dict()


@user_errors
def record_host(spec: dict[str, Any] | None = None) -> str:
    """Record this node's CPU models and machine types on the cluster's filesystems.

    The node that creates a VM chooses its hardware from these records.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: Why nothing could be recorded; otherwise an empty string.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.record_host
    """
    cluster = load_own(__pillar__, spec)
    try:
        offers.record(Runner(), cluster, cluster.name_of_minion(__opts__["id"]))
    except (KvmhaError, OSError) as error:
        return f"not recorded: {error}"
    return ""


@user_errors
def status() -> dict[str, Any]:
    """Return the state of the domains on this node. Changes nothing.

    Fails if libvirt does not respond, because domains may still be running.

    :return: ``domains`` maps names to states; ``running`` maps names to CPU time in
        nanoseconds.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.status
    """
    domains = Libvirt(Runner()).domains()
    return {
        "running": {
            name: usage.cpu_time(name) for name, domain in domains.items() if domain.active
        },
        "domains": {name: domain.state for name, domain in domains.items()},
    }


@user_errors
def backend() -> str:
    """Report how this minion connects to libvirt. Changes nothing.

    The binding is used if Salt's Python can import libvirt-python. Otherwise, as in SUSE's Salt
    Bundle, ``virsh`` is used. Both give the same results.

    :return: ``binding`` or ``virsh``.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.backend
    """
    return Libvirt(Runner()).backend


@user_errors
def heartbeat(spec: dict[str, Any] | None = None, vm: str = "") -> dict[str, Any]:
    """Return the CPU time of a VM, or how much its guest has written. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str vm: Name of the VM.
    :return: ``kind`` and ``value``. For ``cpu``, the value is CPU time in nanoseconds, or 0 if
        the VM is not running here. For ``serial``, it is the console output in bytes, the same
        on every node, and ``said`` is the last complete line.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.heartbeat vm=web1
    """
    cluster = _here(spec).for_libvirt
    vm_spec = domain.find(cluster, vm)
    if vm_spec.heartbeat == "serial":
        size, last_line = definition.serial_output(cluster, vm_spec)
        return {"kind": "serial", "value": size, "said": last_line}
    return {"kind": "cpu", "value": usage.cpu_time(vm_spec.name)}
