"""Disks of a domain, and other storage that it is given."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.parts import (
    address,
    alias,
    attributes,
    attributes_of_each,
    boot,
    driver,
    flag,
    more,
    raw,
    xml_value,
)
from kvmha.model.schema.fields import Scalar, field, part


@immutable
class DiskAuth:
    """``...auth``: credentials for the storage server, using a libvirt secret."""

    username: str | None = xml_value("User name.", "@username", "libvirt")
    secret: Mapping[str, Scalar] = attributes(
        "Reference to a libvirt secret.",
        "secret",
        {"type": "ceph", "uuid": "457eb676-33da-42ec-9a8c-9293d545c337"},
    )


@immutable
class DiskSource:
    """``vms[].domain.devices.disks[].source``: the storage that backs the disk."""

    file: str | None = xml_value("Image file.", "@file", "/srv/vmstore/web1/disk0.raw")
    dev: str | None = xml_value("Block device on the host.", "@dev", "/dev/disk/by-id/scsi-web1")
    dir: str | None = xml_value("Directory on the host.", "@dir", "/srv/share")
    pool: str | None = xml_value("libvirt storage pool.", "@pool", "vms")
    volume: str | None = xml_value("Volume in the pool.", "@volume", "web1.qcow2")
    protocol: str | None = xml_value("Protocol of a network disk.", "@protocol", "rbd")
    name: str | None = xml_value("Name of the network disk on its server.", "@name", "vms/web1")
    hosts: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Storage servers.", "host", {"name": "mon1", "port": 6789}
    )
    auth: DiskAuth | None = part("Credentials for the storage server.", DiskAuth, "auth")
    initiator: str | None = xml_value(
        "iSCSI initiator name.", "initiator/iqn@name", "iqn.2026-01.example:host"
    )
    more: Mapping[str, Scalar] = more({"startupPolicy": "optional"})
    raw: tuple[str, ...] = raw()


@immutable
class DomainDisk:
    """``vms[].domain.devices.disks[]``: a disk, identified by ``target.dev``."""

    type: str | None = xml_value(
        "Source type: file, block, network, volume, dir, nvme or vhostuser.", "@type", "block"
    )
    device: str | None = xml_value("Device type: disk, cdrom, floppy or lun.", "@device", "cdrom")
    driver: Mapping[str, Scalar] = driver(
        {"name": "qemu", "type": "raw", "cache": "none", "discard": "unmap"}
    )
    source: DiskSource | None = part("Storage that backs the disk.", DiskSource, "source")
    target: Mapping[str, Scalar] = attributes(
        "Device name and bus in the guest.", "target", {"dev": "vda", "bus": "virtio"}
    )
    auth: DiskAuth | None = part("Credentials for the storage server.", DiskAuth, "auth")
    serial: str | None = xml_value("Serial number.", "serial#", "WEB1-0")
    wwn: str | None = xml_value("World Wide Name (WWN).", "wwn#", "5000c50015ea71ad")
    vendor: str | None = xml_value("Vendor name that the guest sees.", "vendor#", "SUSE")
    product: str | None = xml_value("Product name that the guest sees.", "product#", "disk")
    readonly: bool = flag("Make the disk read-only.", "readonly")
    shareable: bool = flag("Allow several VMs to write to the disk.", "shareable")
    boot: Mapping[str, Scalar] = boot()
    iotune: Mapping[str, Scalar] = field(
        "scalars",
        "I/O limits.",
        xml="iotune/*#",
        default=dict,
        example={"total_iops_sec": 500, "total_bytes_sec": 104857600},
    )
    blockio: Mapping[str, Scalar] = attributes(
        "Block sizes.", "blockio", {"logical_block_size": 512, "physical_block_size": 4096}
    )
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"sgio": "unfiltered"})
    raw: tuple[str, ...] = raw()


@immutable
class Lease:
    """``vms[].domain.devices.leases[]``: a lease that the VM must acquire before it starts."""

    lockspace: str | None = xml_value("Lockspace.", "lockspace#", "vms")
    key: str | None = xml_value("Key.", "key#", "web1")
    target: Mapping[str, Scalar] = attributes(
        "Location of the lease.", "target", {"path": "/srv/vmstore/leases", "offset": 1048576}
    )


@immutable
class SharedFolder:
    """``vms[].domain.devices.filesystems[]``: a host directory that the guest can mount."""

    type: str | None = xml_value(
        "Source type: mount, template, file, block, ram or bind.", "@type", "mount"
    )
    accessmode: str | None = xml_value(
        "Access mode, which determines the owner of new files.", "@accessmode", "passthrough"
    )
    driver: Mapping[str, Scalar] = driver({"type": "virtiofs", "queue": 1024})
    binary: str | None = xml_value(
        "Daemon that serves the filesystem.", "binary@path", "/usr/libexec/virtiofsd"
    )
    source: Mapping[str, Scalar] = attributes(
        "Directory on the host.", "source", {"dir": "/srv/share"}
    )
    target: str | None = xml_value("Mount tag in the guest.", "target@dir", "share")
    readonly: bool = flag("Make the filesystem read-only.", "readonly")
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"fmode": "0644"})
    raw: tuple[str, ...] = raw()
