"""The CPU model and machine type of a VM: chosen once from what all hosts have, then kept.

The choice is recorded in the metadata of the domain XML. A domain without that record was created
by an earlier release, or adopted, and gets no default hardware.

The cluster starts transient domains, so libvirt would resolve a machine alias again at each start.
The record has a version, so that new default devices leave existing VMs unchanged. The CPU has
``check='none'``, so only the migration matrix finds a later host that lacks the model. The ranked
list of models needs a line for each new generation of CPUs.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import field, fields

from lxml import etree

from kvmha.core import xml_text
from kvmha.core.immutable import immutable
from kvmha.stack.vms.domain.format import Element

# Not the namespace of the record of owned values: libvirt keeps one element for each namespace.
_NAMESPACE = "urn:kvmha:hardware:1"
_RECORD = f"{{{_NAMESPACE}}}hardware"

Q35, I440FX = "q35", "pc"
_VERSIONS = {Q35: r"pc-q35-(rhel)?[\d.]+", I440FX: r"pc-i440fx-(rhel)?[\d.]+"}

# The oldest model with x86-64-v2 and AES. Every server since 2011 can run it, and so can emulation.
SAFE_CPU = "Westmere"
# Best first, by libvirt's names. Models without TSX come first: microcode updates turn it off.
_MODELS = (
    *("EPYC-Turin", "EPYC-Genoa", "EPYC-Milan", "EPYC-Rome", "EPYC-IBPB", "EPYC"),
    *("GraniteRapids", "SapphireRapids", "SierraForest"),
    *("Icelake-Server-noTSX", "Icelake-Server", "Cascadelake-Server-noTSX", "Cascadelake-Server"),
    *("Skylake-Server-noTSX-IBRS", "Skylake-Server-IBRS", "Skylake-Server"),
    *("Skylake-Client-noTSX-IBRS", "Skylake-Client-IBRS", "Skylake-Client"),
    *("Broadwell-noTSX-IBRS", "Broadwell-noTSX", "Haswell-noTSX-IBRS", "Haswell-noTSX"),
    *("IvyBridge-IBRS", "IvyBridge", "SandyBridge-IBRS", "SandyBridge", "Opteron_G5", "Opteron_G4"),
    *("Westmere-IBRS", SAFE_CPU, "Nehalem-IBRS", "Nehalem", "Penryn", "Conroe"),
)
_QEMU_CPU = "qemu64"


@immutable
class Hardware:
    """What a VM was created with. ``type`` is the hypervisor for which ``cpu`` was chosen.

    ``panic`` is the model of its panic device; VMs from before that default have none. With
    ``version`` 2, Windows has a generation ID and a single CPU socket. With ``cdrom``, it has a CD
    drive. ``tpm`` is ``migrates`` if all hosts could hand over its TPM.
    """

    os: str
    type: str
    cpu: str
    machine: str
    panic: str = ""
    version: str = ""
    cdrom: str = ""
    tpm: str = ""


@immutable
class Swtpm:
    """A host's swtpm. ``obstacle`` is why it cannot hand over a TPM's shared state."""

    user_id: int | None
    obstacle: str


@immutable
class Offer:
    """What one host can run: machine types, and CPU models and SELinux label by hypervisor."""

    machines: Sequence[str]
    cpus: Mapping[str, Sequence[str]]
    labels: Mapping[str, str] = field(default_factory=dict)
    swtpm: Swtpm | None = None


# The offer of each host that may run a VM; None for a host that has recorded none.
Offers = Mapping[str, Offer | None]


def offer(capabilities: str, by_hypervisor: Mapping[str, str]) -> Offer:
    """Return what the output of ``virsh capabilities`` and ``virsh domcapabilities`` describes."""
    host = xml_text.parse(capabilities, "the output of virsh capabilities")
    usable = "cpu/mode[@name='custom']/model[@usable='yes']/text()"
    return Offer(
        machines=sorted(set(map(str, host.xpath("guest/arch[@name='x86_64']//machine/text()")))),
        cpus={
            kind: sorted(map(str, xml_text.parse(text, "virsh domcapabilities").xpath(usable)))
            for kind, text in by_hypervisor.items()
        },
        labels={
            label.get("type"): label.text
            for label in host.xpath("host/secmodel[model='selinux']/baselabel[@type][text()]")
        },
    )


def unknown_hosts(offers: Offers, hypervisor: str) -> list[str]:
    """Return the hosts whose CPU models are not known."""
    return [name for name, host in offers.items() if not (host and host.cpus.get(hypervisor))]


def best_cpu(offers: Offers, hypervisor: str) -> str:
    """Return the best CPU model that all hosts have; at most ``SAFE_CPU`` if one is unknown."""
    known = [
        host.cpus[hypervisor] for host in offers.values() if host and host.cpus.get(hypervisor)
    ]
    is_complete = known and len(known) == len(offers)
    models = _MODELS if is_complete else _MODELS[_MODELS.index(SAFE_CPU) :]
    return next((model for model in models if all(model in cpus for cpus in known)), _QEMU_CPU)


def best_machine(offers: Offers, machine: str) -> str:
    """Return the newest version of the alias ``machine`` that all known hosts have, if any."""
    known = [set(host.machines) for host in offers.values() if host]
    if machine not in _VERSIONS or not known:
        return machine
    shared = [name for name in set.intersection(*known) if re.fullmatch(_VERSIONS[machine], name)]
    return max(shared, key=lambda name: [*map(int, re.findall(r"\d+", name))], default=machine)


def family(machine: str) -> str:
    """Return the alias of a machine type, or nothing for other chipsets; no type means i440FX."""
    if machine == Q35 or machine.startswith("pc-q35-"):
        return Q35
    return I440FX if machine in ("", I440FX) or machine.startswith("pc-i440fx-") else ""


def machine_of(root: Element) -> str:
    """Return the machine type of a domain, or nothing."""
    return str(xml_text.select(root, "string(os/type/@machine)"))


def family_of(root: Element) -> str:
    """Return the alias of the machine type of a domain."""
    return family(machine_of(root))


def recorded(root: Element | None) -> Hardware | None:
    """Return what a domain was created with, or None if it has no record."""
    element = None if root is None else root.find(f"metadata/{_RECORD}")
    if element is None:
        return None
    return Hardware(*(element.get(item.name, "") for item in fields(Hardware)))


def record(root: Element, hardware: Hardware) -> None:
    """Add the record of ``hardware`` to a domain that has no metadata yet."""
    metadata = etree.SubElement(root, "metadata")
    chosen = {name: value for name, value in vars(hardware).items() if value}
    etree.SubElement(metadata, _RECORD, chosen, nsmap={"created": _NAMESPACE})
