"""A network for the Linux guest whose uplink can be cut while all else on its host keeps working.

A node has one card, so a bridge in the node stands in for the switch, and takes its addresses:

    vec0 - switch0 - portN.42 - portN ~ cardN - bond1 - bond1.42 - br42 - the guest's macvtap

A kernel without bonding, such as the compiled one, gets card1 alone.
"""

from __future__ import annotations

from lab.api import Node

NETWORK = {"name": "lan", "type": "direct", "dev": "br42"}
BRIDGED = {"name": "lan", "type": "bridge", "bridge": "br42"}  # the same with a tap

# Without "arp off", the host would also answer for its address through the uplink.
SCRIPT = """\
#!/bin/sh -e
[ ! -e /sys/class/net/switch0/brif/vec0 ] || exit 0
read -r mac </sys/class/net/vec0/address
addresses=$(ip -4 -brief address show vec0 | grep -oE '[0-9.]+/[0-9]+')
quiet='arp off addrgenmode none'
if ip link add bond1 type bond mode active-backup miimon 500; then
    top=bond1 cables='1 2'
else
    top=card1 cables=1
fi
{
    echo link add switch0 address "$mac" up type bridge mcast_snooping 0
    echo link add br42 type bridge mcast_snooping 0
    for n in $cables; do
        echo link add "card$n" type veth peer name "port$n"
        [ $top = card1 ] || echo link set "card$n" master bond1
        echo link set "card$n" "$quiet" up
        echo link set "port$n" "$quiet" up
        echo link add link "port$n" name "port$n.42" type vlan id 42
        echo link set "port$n.42" master switch0 "$quiet" up
        [ ! -e "/var/lib/lab-cut-$n" ] || echo link set "port$n" down
    done
    echo link set $top "$quiet" up
    echo link add link $top name $top.42 type vlan id 42
    echo link set $top.42 master br42 "$quiet" up
    echo link set br42 "$quiet" up
    echo link set vec0 master switch0
    for address in $addresses; do
        echo address add "$address" dev switch0
        echo address delete "$address" dev vec0
    done
} | ip -batch -
"""
_INSTALL = """
set -e; script=/usr/local/sbin/lab-uplink unit=/etc/systemd/system/lab-identity.service.d
cat >$script; chmod 755 $script; $script; mkdir -p $unit
printf '[Service]\\nExecStartPost=%s\\n' $script >$unit/uplink.conf; sync
"""


def set_up(node: Node) -> None:
    """Build the network, now and at each boot. No guest may have a macvtap on vec0."""
    node.run(_INSTALL, text=SCRIPT)


def has_bond(node: Node) -> bool:
    """Return True if the node has two cables."""
    return "bond1" in node.run("ls /sys/class/net").stdout.split()


def cut(node: Node, cables: tuple[int, ...] = (1, 2)) -> None:
    """Take the carrier from these cards, also after a reboot."""
    _switch(node, cables, "touch", "down")


def heal(node: Node) -> None:
    """Give all cards their carrier back."""
    _switch(node, (1, 2), "rm -f", "up")


def _switch(node: Node, cables: tuple[int, ...], remember: str, state: str) -> None:
    node.run(
        f"set -e; for n in {' '.join(map(str, cables))}; do {remember} /var/lib/lab-cut-$n; "
        f"[ ! -e /sys/class/net/port$n ] || ip link set port$n {state}; done; sync -f /var/lib"
    )
