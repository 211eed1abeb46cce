"""Two nodes behind one machine are refused, however the pillar spells it; nothing else is."""

from __future__ import annotations

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.stack.pillar import load

BOTH = ["ha-host1", "ha-host2"]
IPMI, PDU = "fence_ipmilan", "fence_apc_snmp"


def one(agent, params, **keys):
    return {"fencing.devices": [{"name": "a", "agent": agent, "params": params, **keys}]}


def two(agent, first, second, other_agent="", nodes=BOTH):
    return {
        "fencing.devices": [
            {"name": "a", "agent": agent, "params": first, "nodes": nodes[:1]},
            {"name": "b", "agent": other_agent or agent, "params": second, "nodes": nodes[1:]},
        ]
    }


def in_cib(agent, **params):
    return {"cib.resources": [{"id": "fence", "agent": f"stonith:{agent}", "params": params}]}


IP = {"ip": "10.0.0.9"}
PORTS = {"ha-host1": "10.0.0.1", "ha-host2": "10.0.0.2"}
WRONG = {
    "an older name of ip": two(IPMI, IP, {"ipaddr": "10.0.0.9", "login": "other"}),
    "another agent": two(IPMI, IP, IP | {"ipport": 443}, "fence_redfish"),
    "a plugin of cluster-glue": two(IPMI, IP, {"ipaddr": "10.0.0.9"}, "external/ipmi"),
    "IPv6": two(IPMI, {"ip": "fd00::9"}, {"ip": "[FD00:0::9]"}),
    "a host name": two(IPMI, {"ip": "bmc.example.org"}, {"ip": "BMC.example.org."}),
    "one board": one(IPMI, IP, nodes=BOTH),
    "a board ignores ports": one(IPMI, IP, ports={"ha-host1": 1, "ha-host2": 2}),
    "an address in secrets": one(IPMI, {}, nodes=BOTH, secrets={"ip": "bmc"}),
    "an older name of plug": two(PDU, IP | {"plug": 7}, IP | {"port": "07"}),
    "a plug overrides ports": one(PDU, IP | {"plug": 1}, ports={"ha-host1": 1, "ha-host2": 2}),
    "lists of plugs": one(PDU, IP, ports={"ha-host1": "1,2", "ha-host2": "2,3"}),
    "an unknown agent": one("fence_own", {}, ports=dict.fromkeys(BOTH, "x")),
    "one reservation key": one("fence_mpath", {"key": 1}, nodes=BOTH),
    "a host map": in_cib(PDU, **IP, pcmk_host_map="ha-host1:1; ha-host2=1"),
    "a board without a host list": in_cib(IPMI, **IP),
    "cib and fencing": one(IPMI, IP, nodes=BOTH[:1]) | in_cib(IPMI, **IP, pcmk_host_list=BOTH[1]),
}
RIGHT = {
    "a shared power switch": one(PDU, IP, ports={"ha-host1": 1, "ha-host2": 2}),
    "one outlet of two switches": two(PDU, IP | {"plug": 1}, {"ip": "10.0.0.8", "plug": 1}),
    "chained switches": two("fence_apc", *(IP | {"plug": 1, "switch": n} for n in (1, 2))),
    "a hypervisor": one("fence_virsh", IP, nodes=BOTH),
    "a chassis": one("fence_ilo_moonshot", IP, ports={"ha-host1": "c1n1", "ha-host2": "c2n1"}),
    "forwarded ports": two(IPMI, IP | {"ipport": 6231}, IP | {"ipport": 6232}),
    "bridged boards": two(IPMI, IP | {"target": "0x82"}, IP | {"target": "0x84"}),
    "Redfish systems": two("fence_redfish", *(IP | {"systems_uri": f"/s/{n}"} for n in (1, 2))),
    "ports as addresses": one(IPMI, {"port_as_ip": True}, ports=PORTS),
    "ports as the argument ip": one(IPMI, {"pcmk_host_argument": "ip"}, ports=PORTS),
    "two protocols of one board": two(IPMI, IP, IP, "fence_redfish", BOTH[:1] * 2),
    "two regions": two("fence_aws", *({"plug": "i-1", "region": name} for name in "ab")),
    "a plugin with its host": in_cib("external/ipmi", ipaddr="10.0.0.9", hostname=BOTH[0]),
}


@pytest.mark.parametrize("name", WRONG)
def test_two_nodes_behind_one_machine_are_refused(name, example, changed):
    with pytest.raises(InvalidInput) as caught:
        load(changed(example("three_node"), WRONG[name]))
    assert {problem.code for problem in caught.value.problems} == {"FENCING_WRONG_HOST"}


@pytest.mark.parametrize("name", RIGHT)
def test_different_machines_behind_one_address_are_accepted(name, example, changed):
    spec = load(changed(example("three_node"), RIGHT[name]))
    assert spec.fencing.devices or spec.cib.resources
