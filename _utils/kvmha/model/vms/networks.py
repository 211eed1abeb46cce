"""Networks that libvirt has on every node: the words of ``libvirt.networks``."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Removable, field, state

BRIDGE, DIRECT, ISOLATED, NAT, ROUTE = "bridge", "direct", "isolated", "nat", "route"
# Networks whose bridge libvirt makes itself.
OWN_BRIDGE = (ISOLATED, NAT, ROUTE)


@immutable
class Network(Removable):
    """``libvirt.networks[]``: a libvirt network, defined identically on every node."""

    name: str = field("name", "Name of the network.", example="lan")
    type: str = field(
        "text",
        "`bridge`: an existing host bridge. `direct`: macvtap on a host interface. `isolated`, "
        "`nat` and `route`: a bridge that libvirt creates, with no forwarding, NAT or routing.",
        choices=(BRIDGE, DIRECT, ISOLATED, NAT, ROUTE),
        example="bridge",
    )
    bridge: str = field(
        "name",
        "Name of the bridge. Optional if libvirt creates the bridge.",
        default="",
        example="br0",
    )
    dev: str = field(
        "name",
        "Host interface for `direct`. For `nat` and `route`: the only interface that traffic is "
        "forwarded to.",
        default="",
        example="eth1",
    )
    mode: str = field(
        "text",
        "How virtual machines in a `direct` network reach each other. Default: `bridge`.",
        default="",
        choices=("", "bridge", "vepa", "private", "passthrough"),
        example="bridge",
    )
    address: str = field(
        "text",
        "IP address of the host in the network, with prefix length. Only if libvirt "
        "creates the bridge.",
        default="",
        example="192.168.100.1/24",
    )
    dhcp_start: str = field(
        "text", "First address of the DHCP range.", default="", example="192.168.100.100"
    )
    dhcp_end: str = field(
        "text", "Last address of the DHCP range.", default="", example="192.168.100.200"
    )
    state: str = state("`absent` removes the network, unless a running VM uses it.")
