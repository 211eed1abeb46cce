"""Virtual machines as libvirt domains: their disks and XML on the shared filesystem, and libvirt.

Every function takes ``spec``, the document below the pillar key ``kvmha``; without it the
minion's own pillar is used. Nothing here starts or stops a VM: that is the cluster's to do.
"""

import logging
from functools import partial
from typing import Any

from salt.exceptions import SaltException

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.secrets import REFERENCE
from kvmha.host import platforms
from kvmha.pillar import load
from kvmha.pillar.document import own_document, secret_of, with_passwords
from kvmha.salt_adapter import progress_events as salt_news
from kvmha.salt_adapter.modules import loadable, own_path, unless_as_found, user_errors
from kvmha.schema.cluster import ClusterSpec
from kvmha.vms.domain import desired as domain
from kvmha.vms.domain import desired_xml as domain_codec
from kvmha.vms.domain import format as documents
from kvmha.vms.domain import system as vm_files
from kvmha.vms.libvirt import desired as libvirt_host
from kvmha.vms.libvirt.system import Host, apply_host, observe_host
from kvmha.vms.libvirt.system_client import Libvirt

__version__ = "0.1.0"
__virtualname__ = "libvirt_domain"

log = logging.getLogger(__name__)


def __virtual__():
    return loadable(__virtualname__, __version__)


@user_errors
def plan(spec: dict[str, Any] | None = None, vm: str = "", live: bool = False) -> dict[str, Any]:
    """Return what is missing of VM ``vm`` on its shared filesystem. Changes nothing.

    While the filesystem is not mounted here, everything is shown as missing, with a note.
    With ``live`` the plan has, where the VM runs here, what it would take at once.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 libvirt_domain.plan vm=web1
    """
    cluster = _load(spec)
    vm_spec = domain.find(cluster, vm)
    return vm_files.plan(Runner(), _minion(), cluster, vm_spec, live=live).to_dict()


@user_errors
def apply(
    spec: dict[str, Any] | None = None,
    vm: str = "",
    expect: str | None = None,
    live: bool = False,
) -> dict[str, Any]:
    """Make the folder, the missing disks and the domain XML of VM ``vm``.

    An existing disk is never written; a volume or device only when it is blank, half-written
    by an earlier run, or given up by ``consent:overwrite``. An installer runs here to its end,
    once. A running VM takes a changed XML when it next starts; with ``live``, on the node where
    it runs, at once as far as it can: memory within its balloon, processors within their
    maximum, disks and network cards.
    Safe on several nodes at once: one works, by a lock on the VM's filesystem; another looks again
    when that has ended, or is refused after ten seconds. ``expect`` is the digest of the plan that
    was shown. Raises an error when the filesystem is not mounted here.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 libvirt_domain.apply vm=web1
    """
    cluster = _load(spec)
    vm_spec = domain.find(cluster, vm)
    done = vm_files.apply(Runner(), _minion(), cluster, vm_spec, expect, live=live)
    _log_changes(done)
    return done.to_dict()


@user_errors
def export(xml: str = "", vm: str = "", text: str = "") -> dict[str, Any]:
    """Return the pillar, below ``kvmha``, for a domain XML: one item of ``vms``. Changes nothing.

    ``text`` is the XML, ``xml`` the path of a file with it, for ``salt-call`` alone; they need
    neither pillar nor libvirt. ``vm`` is the name of a domain of this host. What has no word in
    the vocabulary is in ``raw``. Left out are passwords of screens, and whole texts with a
    password in them: ``os.cmdline``, arguments of QEMU, strings of the firmware. Planned against
    the same XML it changes nothing.

    CLI Example:

    .. code-block:: bash

        salt-call --local libvirt_domain.export xml=/srv/vmstore/web1/web1.xml --out=yaml
        salt ha-host1 libvirt_domain.export vm=web1 --out=yaml
    """
    if [bool(xml), bool(vm), bool(text)].count(True) != 1:
        hint = "give one of them: xml=PATH, vm=NAME or text=XML"
        raise KvmhaError("which domain is meant?", hint=hint)
    domain_xml = text or (Libvirt(Runner()).xml(vm) if vm else files.read(own_path(__opts__, xml)))
    if domain_xml is None:
        raise KvmhaError(f"there is no {xml}", hint="virsh dumpxml NAME --inactive > FILE")
    return {"vms": [domain_codec.export(documents.parse(domain_xml, where=xml or vm or "text"))]}


@user_errors
@unless_as_found("libvirt")
def host_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return what libvirt on this node needs to be set to. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.host_plan
    """
    service = _service()
    observed = observe_host(Runner(), service)
    return libvirt_host.plan(_load(spec), service, observed, __opts__["id"]).to_dict()


@user_errors
def host_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write qemu.conf and what else libvirt needs; restart its daemon if that runs.

    Running VMs survive the restart of the daemon. ``expect`` is the digest of the plan that
    was shown.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.host_apply
    """
    cluster, runner, service = _load(spec), Runner(), _service()
    observed = observe_host(runner, service)
    plan = libvirt_host.plan(cluster, service, observed, __opts__["id"])
    plan.refuse_stale(expect)
    apply_host(runner, cluster, Host(service, __opts__["id"]), observed, plan)
    _log_changes(plan)
    return plan.to_dict()


@user_errors
def status() -> dict[str, Any]:
    """Return ``domains`` (name -> state) and ``running`` (name -> processor time in ns).

    Those of this node only. An error when libvirt does not answer: it may run domains still.
    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.status
    """
    domains = Libvirt(Runner()).domains()
    return {
        "running": {name: domain.cpu_time for name, domain in domains.items() if domain.active},
        "domains": {name: domain.state for name, domain in domains.items()},
    }


@user_errors
def backend() -> str:
    """Return the way that this minion takes to libvirt: ``binding`` or ``virsh``. Changes nothing.

    The binding where Salt's Python can import libvirt-python, ``virsh`` elsewhere, as in
    SUSE's bundle. Both answer the same.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.backend
    """
    return Libvirt(Runner()).backend


@user_errors
def heartbeat(spec: dict[str, Any] | None = None, vm: str = "") -> dict[str, Any]:
    """Return ``value``, a number that moves while VM ``vm`` lives, and its ``kind``.

    ``cpu``: nanoseconds of processor time, 0 where the VM does not run. ``serial``: bytes
    that the guest has said, the same on every node; ``said`` is its last whole line.
    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_domain.heartbeat vm=web1
    """
    cluster = _load(spec)
    vm_spec = domain.find(cluster, vm)
    if vm_spec.heartbeat == "serial":
        size, last_line = vm_files.serial_output(cluster, vm_spec)
        return {"kind": "serial", "value": size, "said": last_line}
    state = Libvirt(Runner()).domains().get(vm_spec.name)
    return {"kind": "cpu", "value": state.cpu_time if state else 0}


def _minion() -> vm_files.Minion:
    percents = partial(salt_news.percents, _progress)
    return vm_files.Minion(__opts__["id"], _fetch, _read_text, _progress, percents)


def _read_text(source: str) -> str:
    """Return a text that the pillar holds itself, among its secrets, or by ``salt://``."""
    if source.startswith(REFERENCE):
        return secret_of(__pillar__, source)
    return files.read(_fetch(source)) or "" if source.startswith("salt://") else source


def _fetch(source: str) -> str:
    """Return the path on this node of an image that Salt may have to fetch."""
    if not source.startswith(("salt://", "http://", "https://")):
        return source
    try:
        path = __salt__["cp.cache_file"](source)
    except SaltException as error:
        raise KvmhaError(f"{source} cannot be fetched: {error}") from None
    if not path:
        server, hint = "the Salt master", "put it below file_roots, or name a local path"
        if not source.startswith("salt://"):
            server, hint = "its server", "see the minion's log, or name a local path"
        raise KvmhaError(f"{server} has no {source}", hint=hint)
    return path


def _progress(line: str) -> None:
    salt_news.tell(__salt__, __opts__, line)


def _log_changes(plan: Plan) -> None:
    for change in plan.changes:
        log.info("done: %s", change.text())


def _service() -> str:
    return platforms.for_grains(__grains__).libvirt_service


def _load(spec: dict[str, Any] | None) -> ClusterSpec:
    return load(with_passwords(own_document(__pillar__, spec), __pillar__))
