"""Devices of a domain beside disks and network cards."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.disks import DomainDisk, Lease, SharedFolder
from kvmha.model.domain.network import DomainInterface
from kvmha.model.domain.parts import (
    address,
    alias,
    attributes,
    attributes_of_each,
    boot,
    consent,
    driver,
    more,
    raw,
    xml_value,
    xml_values,
)
from kvmha.model.schema.fields import Scalar, part, parts


@immutable
class Controller:
    """``vms[].domain.devices.controllers[]``: a controller, identified by `type` and `index`."""

    type: str | None = xml_value(
        "Controller type, such as pci, usb, scsi, sata, ide or virtio-serial.", "@type", "scsi"
    )
    index: str | None = xml_value("Index among the controllers of this type.", "@index", 0)
    model: str | None = xml_value("Model.", "@model", "virtio-scsi")
    driver: Mapping[str, Scalar] = driver({"queues": 4, "iothread": 1})
    model_name: str | None = xml_value("QEMU device name.", "model@name", "pcie-root-port")
    target: Mapping[str, Scalar] = attributes(
        "Target options of a PCI controller.", "target", {"chassis": 1, "port": "0x10"}
    )
    master: Mapping[str, Scalar] = attributes(
        "Relation of a USB companion controller to its master.", "master", {"startport": 0}
    )
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"ports": 16})
    raw: tuple[str, ...] = raw()


@immutable
class CharDevice:
    """``vms[].domain.devices.serials[]``, ``consoles``, ``parallels`` and ``channels``: a character
    device.
    """

    type: str | None = xml_value(
        "Backend type, such as pty, file, unix, tcp or spicevmc.", "@type", "unix"
    )
    source: Mapping[str, Scalar] = attributes(
        "Host side of the device.", "source", {"mode": "bind", "path": "/run/web1.agent"}
    )
    protocol: str | None = xml_value("Protocol: raw, telnet or tls.", "protocol@type", "telnet")
    log: Mapping[str, Scalar] = attributes(
        "Log file for the device's output.", "log", {"file": "/var/log/web1.log", "append": "on"}
    )
    target: Mapping[str, Scalar] = attributes(
        "Guest side of the device.", "target", {"type": "virtio", "name": "org.qemu.guest_agent.0"}
    )
    model: str | None = xml_value("Model.", "target/model@name", "isa-serial")
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    raw: tuple[str, ...] = raw()


@immutable
class Graphics:
    """``vms[].domain.devices.graphics[]``: a graphical console.

    Set its password with ``more: {passwd: "secret:NAME"}``, where NAME is a key of
    ``kvmha_secrets``. Otherwise an existing password in the XML is kept.
    """

    type: str | None = xml_value(
        "Console type: vnc, spice, sdl, rdp, egl-headless or dbus.", "@type", "vnc"
    )
    port: str | None = xml_value("TCP port, or -1 to let libvirt choose.", "@port", -1)
    autoport: str | None = consent("Let libvirt choose the port.", "@autoport")
    listen: str | None = xml_value("Listen address.", "@listen", "127.0.0.1")
    listens: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Listen addresses.", "listen", {"type": "address", "address": "127.0.0.1"}
    )
    image: str | None = xml_value("Image compression.", "image@compression", "off")
    streaming: str | None = xml_value(
        "Streaming mode: filter, all or off.", "streaming@mode", "off"
    )
    clipboard: str | None = consent("Allow copy and paste.", "clipboard@copypaste")
    filetransfer: str | None = consent("Allow file transfer.", "filetransfer@enable")
    gl: Mapping[str, Scalar] = attributes("OpenGL.", "gl", {"enable": "no"})
    more: Mapping[str, Scalar] = more({"keymap": "de"})
    raw: tuple[str, ...] = raw()


@immutable
class Video:
    """``vms[].domain.devices.videos[]``: a graphics card."""

    model: Mapping[str, Scalar] = attributes(
        "Model.", "model", {"type": "virtio", "heads": 1, "primary": "yes"}
    )
    acceleration: Mapping[str, Scalar] = attributes(
        "Video acceleration.", "model/acceleration", {"accel3d": "no"}
    )
    driver: Mapping[str, Scalar] = driver({"name": "qemu"})
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    raw: tuple[str, ...] = raw()


@immutable
class PlainDevice:
    """``vms[].domain.devices.inputs[]``, ``sounds``, ``hubs``, ``watchdogs``, ``panics``,
    ``redirdevs``, ``iommus`` and ``memballoon``: a simple device with few options.
    """

    type: str | None = xml_value("Type.", "@type", "tablet")
    bus: str | None = xml_value("Bus.", "@bus", "usb")
    model: str | None = xml_value("Model.", "@model", "i6300esb")
    driver: Mapping[str, Scalar] = driver({"iommu": "on"})
    source: Mapping[str, Scalar] = attributes(
        "Host side of the device.", "source", {"evdev": "/dev/input/event1"}
    )
    codecs: tuple[str, ...] = xml_values("Codecs of a sound card.", "codec@type", ["duplex"])
    audio: str | None = xml_value("Audio backend of a sound card.", "audio@id", 1)
    stats_period: str | None = xml_value(
        "Interval of the balloon's statistics, in seconds.", "stats@period", 10
    )
    boot: Mapping[str, Scalar] = boot()
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"action": "reset"})
    raw: tuple[str, ...] = raw()


@immutable
class Rng:
    """``vms[].domain.devices.rngs[]``: a random number generator."""

    model: str | None = xml_value("Model.", "@model", "virtio")
    rate: Mapping[str, Scalar] = attributes("Rate limit.", "rate", {"bytes": 1024, "period": 1000})
    backend: str | None = xml_value("Entropy source on the host.", "backend#", "/dev/urandom")
    backend_model: str | None = xml_value(
        "Backend model: random, egd or builtin.", "backend@model", "random"
    )
    driver: Mapping[str, Scalar] = driver({"iommu": "on"})
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    raw: tuple[str, ...] = raw()


@immutable
class Tpm:
    """``vms[].domain.devices.tpms[]``: a TPM."""

    model: str | None = xml_value("Model.", "@model", "tpm-crb")
    backend: Mapping[str, Scalar] = attributes(
        "TPM backend.", "backend", {"type": "emulator", "version": "2.0"}
    )
    device: str | None = xml_value("TPM device on the host.", "backend/device@path", "/dev/tpm0")
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    raw: tuple[str, ...] = raw()


@immutable
class Vsock:
    """``vms[].domain.devices.vsock``: a socket between guest and host."""

    model: str | None = xml_value("Model.", "@model", "virtio")
    cid: Mapping[str, Scalar] = attributes("Context ID (CID) of the guest.", "cid", {"auto": "yes"})
    driver: Mapping[str, Scalar] = driver({"iommu": "on"})
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()


@immutable
class HostDevSource:
    """``...hostdevs[].source``: the host device to pass through."""

    address: Mapping[str, Scalar] = attributes(
        "Device address on the host.", "address", {"domain": 0, "bus": 6, "slot": 0, "function": 0}
    )
    vendor: str | None = xml_value("USB vendor ID.", "vendor@id", "0x0781")
    product: str | None = xml_value("USB product ID.", "product@id", "0x5567")
    more: Mapping[str, Scalar] = more({"startupPolicy": "optional"})
    raw: tuple[str, ...] = raw()


@immutable
class HostDev:
    """``vms[].domain.devices.hostdevs[]``: a passed-through device, which prevents migration."""

    mode: str | None = xml_value("Mode: subsystem or capabilities.", "@mode", "subsystem")
    type: str | None = xml_value(
        "Device type: pci, usb, scsi, scsi_host, mdev or net.", "@type", "pci"
    )
    managed: str | None = consent("Let libvirt detach the device from the host.", "@managed")
    driver: Mapping[str, Scalar] = driver({"name": "vfio"})
    source: HostDevSource | None = part("Host device to pass through.", HostDevSource, "source")
    rom: Mapping[str, Scalar] = attributes("Option ROM.", "rom", {"bar": "off"})
    boot: Mapping[str, Scalar] = boot()
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"model": "vfio-pci"})
    raw: tuple[str, ...] = raw()


@immutable
class Devices:
    """``vms[].domain.devices``: devices, in libvirt's terms."""

    emulator: str | None = xml_value(
        "Path of the emulator.", "emulator#", "/usr/bin/qemu-system-x86_64"
    )
    disks: tuple[DomainDisk, ...] = parts("Disks of the virtual machine.", DomainDisk, "disk")
    controllers: tuple[Controller, ...] = parts("Bus controllers.", Controller, "controller")
    leases: tuple[Lease, ...] = parts("Leases.", Lease, "lease")
    filesystems: tuple[SharedFolder, ...] = parts("Shared directories.", SharedFolder, "filesystem")
    interfaces: tuple[DomainInterface, ...] = parts(
        "Network interfaces of the virtual machine.", DomainInterface, "interface"
    )
    serials: tuple[CharDevice, ...] = parts("Serial ports.", CharDevice, "serial")
    parallels: tuple[CharDevice, ...] = parts("Parallel ports.", CharDevice, "parallel")
    consoles: tuple[CharDevice, ...] = parts("Consoles.", CharDevice, "console")
    channels: tuple[CharDevice, ...] = parts("Channels.", CharDevice, "channel")
    inputs: tuple[PlainDevice, ...] = parts("Keyboards, mice and tablets.", PlainDevice, "input")
    tpms: tuple[Tpm, ...] = parts("TPM.", Tpm, "tpm")
    graphics: tuple[Graphics, ...] = parts("Graphical consoles.", Graphics, "graphics")
    sounds: tuple[PlainDevice, ...] = parts("Sound cards.", PlainDevice, "sound")
    audios: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Audio backends on the host.", "audio", {"id": 1, "type": "none"}
    )
    videos: tuple[Video, ...] = parts("Graphics cards.", Video, "video")
    hostdevs: tuple[HostDev, ...] = parts("Passed-through host devices.", HostDev, "hostdev")
    hubs: tuple[PlainDevice, ...] = parts("USB hubs.", PlainDevice, "hub")
    redirdevs: tuple[PlainDevice, ...] = parts("Redirected USB devices.", PlainDevice, "redirdev")
    watchdogs: tuple[PlainDevice, ...] = parts("Watchdogs.", PlainDevice, "watchdog")
    memballoon: PlainDevice | None = part("Memory balloon.", PlainDevice, "memballoon")
    rngs: tuple[Rng, ...] = parts("Random number generators.", Rng, "rng")
    panics: tuple[PlainDevice, ...] = parts(
        "Devices that report a guest panic.", PlainDevice, "panic"
    )
    iommus: tuple[PlainDevice, ...] = parts("IOMMU.", PlainDevice, "iommu")
    vsock: Vsock | None = part("Socket between guest and host.", Vsock, "vsock")
    raw: tuple[str, ...] = raw()
