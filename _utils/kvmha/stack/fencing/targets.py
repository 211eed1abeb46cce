"""The machine that a fence device switches off when Pacemaker asks it to fence a node.

Sources: ``make_args`` in Pacemaker's lib/fencing/st_actions.c, and the metadata of fence-agents
and cluster-glue.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from kvmha.core.immutable import immutable
from kvmha.core.secrets import REFERENCE, is_secret
from kvmha.model.cib.resources import Resource
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.model.servers import canonical
from kvmha.stack.resources.rules.objects import Objects, Placed, is_on, value_of

# Agents that switch the one machine at their address, whatever the plug is.
_BOARD = re.compile(
    r"fence_(alom|amt(_ws)?|i?drac|ilo\d?(_ssh|_mp)?|imm|ipmilan(plus)?|redfish|rs[ab])"
    r"|external/(drac5|hetzner|ibmrsa(-telnet)?|ipmi|riloe)|ipmilan|drac3"
)
_POWER_SWITCH = re.compile(
    r"fence_(apc|cdu|cyberpower|eaton|emerson|eps|ipdu|lindypdu|netio|raritan|tripplite|wti).*"
)
_ALIASES = {
    "port": "plug",
    **dict.fromkeys(("ipaddr", "ip_address", "ilo_hostname", "remote_ip", "host"), "ip"),
}
_RESERVATIONS = ("fence_mpath", "fence_scsi")  # their plug is also called key
# Parameters that choose between the machines or power strips behind one address.
_SELECTORS = ("target", "systems_uri", "switch", "managed", "suborg", "pve_node", "filter")
_USUAL_PORTS = ("22", "23", "80", "161", "443", "623")  # one board answers on several of them


@immutable
class Target:
    """The ``machine`` that ``device`` switches for ``node``; it is equal for equal machines.

    A board has no ``plug``. For other devices it is the node's name, unless one is configured.
    """

    device: Placed
    agent: str
    node: str
    address: str
    plug: str
    machine: tuple[object, ...]

    @property
    def is_board(self) -> bool:
        """True for the management board of one machine."""
        return not self.plug

    @property
    def is_outlet(self) -> bool:
        """True for an outlet of a power switch."""
        return _POWER_SWITCH.fullmatch(self.agent) is not None


def targets(objects: Objects) -> Iterator[Target]:
    """Yield the targets of all enabled fence devices, those under ``cib`` too."""
    for placed in objects.all:
        resource = placed.resource
        kind, _, agent = objects.agent(resource).partition(":")
        is_stopped = str(value_of(resource.meta, "target-role")).lower() == "stopped"
        if kind != "stonith" or resource.kind == "template" or is_stopped:
            continue
        params = _parameters(objects, resource, agent)
        for node, port in _ports(objects, agent, params).items():
            yield from _of_node(placed, agent, node, _arguments(agent, params, port))


def address_in(params: Mapping[str, object]) -> str:
    """Return the address among the parameters of a fence agent, or an empty string."""
    return next((str(params[name]) for name in params if _ALIASES.get(name, name) == "ip"), "")


def _parameters(objects: Objects, resource: Resource, agent: str) -> dict[str, str]:
    """Return the parameters under their current names. A secret stands as its reference."""
    template = objects.resources.get(resource.template or "")
    params: dict[str, str] = {}
    for nvset in (*resource.params, *(template.resource.params if template else ())):
        if nvset.rule is not None:
            continue
        values = {name: scalar_text(value) for name, value in nvset.values.items()}
        values |= {pair.name: pair.value for pair in nvset.pairs if pair.name and pair.value}
        values |= {name: f"{REFERENCE}{key}" for name, key in nvset.secrets.items()}
        for name, value in values.items():
            params.setdefault(_current_name(agent, name), value)
    return params


def _current_name(agent: str, name: str) -> str:
    name = name.replace("-", "_")
    return "plug" if name == "key" and agent in _RESERVATIONS else _ALIASES.get(name, name)


def _ports(objects: Objects, agent: str, params: Mapping[str, str]) -> dict[str, str]:
    """Return the nodes that Pacemaker fences with a device, each with the port that it passes."""
    listed = re.findall(r"[^\s,;]+", params.get("pcmk_host_list", ""))
    mapped = re.findall(r"([^\s;:=]+)[:=]((?:\\.|[^\s;])+)", params.get("pcmk_host_map", ""))
    if not (listed or mapped) and _BOARD.fullmatch(agent):
        if not agent.startswith("fence_"):
            listed = (params.get("hostname") or params.get("hostlist", "")).split()
        elif not objects.cib.fencing_levels:  # a board that answers counts as able to fence any
            listed = [node.name for node in objects.spec.nodes]
    ports = {name: name for name in listed} | dict(mapped)
    return {objects.nodes.get(name.lower(), name): port for name, port in ports.items()}


def _arguments(agent: str, params: Mapping[str, str], port: str) -> dict[str, str]:
    """Return the agent's arguments. Pacemaker passes ``port`` only where no parameter is set."""
    arguments = {name: value for name, value in params.items() if not name.startswith("pcmk_")}
    name = _current_name(agent, params.get("pcmk_host_argument", "plug"))
    if name != "none" and arguments.get(name, "dynamic").lower() == "dynamic":
        arguments[name] = port
    if is_on(arguments.get("port_as_ip", "false")) and "plug" in arguments:
        arguments["ip"] = arguments["plug"]
    return arguments


def _of_node(
    device: Placed, agent: str, node: str, arguments: Mapping[str, str]
) -> Iterator[Target]:
    address = canonical(arguments.get("ip", ""))
    if address:
        port = arguments.get("ipport", "")
        selectors = (arguments.get(name, "") for name in _SELECTORS)
        unit: tuple[object, ...] = (address, "" if port in _USUAL_PORTS else port, *selectors)
    else:  # any parameter may say which service is asked
        names = sorted(name for name in arguments.keys() - {"plug", "delay"} if not is_secret(name))
        unit = (agent, *((name, arguments[name]) for name in names))
    if _BOARD.fullmatch(agent):
        if address:  # without one, the agent does not start
            yield Target(device, agent, node, address, "", unit)
        return
    plugs = (arguments.get("plug") or node).split(arguments.get("plug_separator") or ",")
    for text in filter(None, map(str.strip, plugs)):
        plug = text.lstrip("0") or "0" if text.isdecimal() else text
        yield Target(device, agent, node, address, plug, (*unit, plug))
