"""The question to a node, whether it can run some VMs, and its answer."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace

from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.stack.vms.domain.needs import Needs
from kvmha.stack.vms.libvirt.desired_migration import TlsTrust

ABSENT = "absent"


@immutable
class Question:
    """The node compares itself with the XML files of ``vms``, and with ``needs`` from other nodes.

    It describes those of the domains ``live`` that it runs, and tries to reach ``targets``.
    With ``probes_storage``, a filesystem that hangs is an error. A host that ``may_be_bare`` need
    not have libvirt yet.

    A question that ``is_for_failover`` is only about starts: the node also compares the disks of
    the ``vms`` that it runs with their XML files, and lists CPU features only if they could matter.
    """

    vms: tuple[str, ...] = ()
    live: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()
    needs: Mapping[str, Needs] = field(default_factory=dict)
    probes_storage: bool = False
    may_be_bare: bool = False
    is_for_failover: bool = False


@immutable
class Tpm:
    """A host's support for the TPM of one domain. ``obstacle`` is why it cannot migrate."""

    user_id: int | None = None
    is_shared: bool = False
    obstacle: str = ""


@immutable
class Fit:
    """A domain's ``needs``, and the things that one host has ``found``: kind -> name -> exists."""

    needs: Needs
    found: Mapping[str, Mapping[str, bool]]
    cpu_features: tuple[str, ...] = ()  # all features of the domain's CPU
    tpm: Tpm | None = None
    unknown: Unknown | None = None  # why ``found`` lacks a kind

    def has(self, kind: str, name: str) -> bool:
        """Return True if the host is known to have this thing."""
        return self.found.get(kind, {}).get(name, False)

    def covers(self, needs: Needs) -> bool:
        """Return True if the host has looked up everything that ``needs`` names."""
        own = self.needs
        return (own.virttype, own.arch, own.tpm_state) == (
            needs.virttype,
            needs.arch,
            needs.tpm_state,
        ) and all({*names} <= {*self.found.get(kind, ())} for kind, names in needs.things.items())


@immutable
class Start:
    """The next start of a VM. With an ``xml_fault``, such as ABSENT, the pillar gives its needs."""

    fit: Fit
    xml_fault: str = ""
    firmware: tuple[str, ...] = ()  # that libvirt has to choose
    refusal: str = ""  # libvirt's reason against the XML file


@immutable
class Running:
    """A running domain, and the reasons that keep it on its host; ``jobs`` end by themselves."""

    fit: Fit
    blockers: tuple[str, ...] = ()
    jobs: tuple[str, ...] = ()
    local_disks: tuple[str, ...] = ()


@immutable
class HostCpu:
    """The named ``models`` that work on a host, all ``known`` ones, and its own CPU."""

    models: tuple[str, ...]
    known: tuple[str, ...]
    host_model: str
    host_features: tuple[str, ...]


@immutable
class Offer:
    """A node's answer to a ``Question``. ``memory`` and ``huge_pages`` are free bytes."""

    memory: int
    huge_pages: Mapping[str, int]
    starts: Mapping[str, Start] = field(default_factory=dict)  # for ``vms``
    running: Mapping[str, Running] = field(default_factory=dict)  # for ``live``
    peers: Mapping[str, str] = field(default_factory=dict)  # for ``targets``: why unreachable
    fits: Mapping[str, Fit] = field(default_factory=dict)  # for ``needs``
    cpus: Mapping[str, HostCpu | Unknown] = field(default_factory=dict)  # by hypervisor
    active: tuple[str, ...] = ()  # all domains here
    uuid: str = ""
    user_ids: Mapping[str, int] = field(default_factory=dict)  # of qemu and swtpm
    restarting: tuple[str, ...] = ()  # see ``ClusterSpec.restarting_vms``
    is_bare: bool = False
    other_disks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # for a failover
    tls: TlsTrust | None = None  # with ``targets``

    def answers(self, question: Question) -> bool:
        """Return True if this has each VM of ``question``."""
        return {*question.vms} <= {*self.starts} and {*question.needs} <= {*self.fits}

    def cpu_for(self, needs: Needs) -> HostCpu | Unknown:
        """Return the CPU that this host offers with the hypervisor of ``needs``."""
        return self.cpus.get(needs.virttype, Unknown("the host has not reported them"))

    def arrival(self, name: str, domain: Running) -> Fit | None:
        """Return the fit of a domain that runs elsewhere; None if this host must be asked."""
        if name in self.fits:
            return self.fits[name]
        start, theirs = self.starts.get(name), domain.fit
        if start and start.fit.covers(theirs.needs):
            return replace(start.fit, needs=theirs.needs, cpu_features=theirs.cpu_features)
        return None


Offers = Mapping[str, Offer | Unknown]


def known(offers: Offers) -> dict[str, Offer]:
    """Return the offers of the nodes that have answered."""
    return {node: offer for node, offer in offers.items() if isinstance(offer, Offer)}
