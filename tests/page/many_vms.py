"""Hundreds of running VMs. ``crm_simulate`` would take minutes to start them."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping

from lxml import etree
from lxml.builder import E

from kvmha.core import xml_text
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.pacemaker.cib import document, merge
from kvmha.stack.resources import desired
from tests.simulated import cib_tools
from tests.simulated.cluster_model import Cluster, files_of

_NOT_RUNNING = 7


def add_running(cluster: Cluster, spec: ClusterSpec) -> None:
    """Add the VMs of ``spec`` that ``cluster`` lacks, as running on the hosts in turn."""
    hosts = list(cluster.hosts.values())
    new = [vm for vm in spec.vms if not any(vm.name in it.domains for it in hosts)]
    if not new:
        return
    root = document.parse(merge.edit(cluster.cib, desired.build(spec, "external/sbd"))[0])
    for number, vm in enumerate(new):
        own = hosts[number % len(hosts)]
        own.domains.add(vm.name)
        cluster.files += files_of(spec, vm)
        primitive = root.find(f"configuration/resources/primitive[@id='{vm.resource}']")
        for host in hosts:
            histories = root.find(f"status/node_state[@uname='{host.name}']/lrm/lrm_resources")
            histories.append(_history(primitive, is_running=host is own))
    cluster.cib = cib_tools.canonical(xml_text.text_of(root))
    actions = cib_tools.run(("crm_simulate", "--xml-pipe", "--run"), cluster.cib, cluster.cib)
    due = actions.stdout.partition("Transition Summary:")[2].strip()
    assert not (actions.returncode or due), f"Pacemaker would act: {actions.stderr}{due[:500]}"


def _history(primitive: etree._Element, *, is_running: bool) -> etree._Element:
    """Return the record of a probe, or of a start and its monitor."""
    name = primitive.get("id")
    given = {it.get("name"): it.get("value") for it in primitive.find("instance_attributes")}

    def action(verb: str, interval: int, result: int, parameters: Mapping[str, str]):
        call = 2 if interval else 1
        key = f"{call}:-1:{result}:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
        pairs = " ".join(f'{it}="{parameters[it]}"' for it in sorted(parameters))
        facts = {
            "id": f"{name}_{verb}_{interval}" if interval else f"{name}_last_0",
            "operation": verb,
            "operation_key": f"{name}_{verb}_{interval}",
            "interval": interval,
            "call-id": call,
            "rc-code": result,
            "op-status": 0,
            "last-rc-change": 1_700_000_000 + call,
            "transition-key": key,
            "transition-magic": f"0:{result};{key}",
            "op-digest": hashlib.md5(f" <parameters {pairs}/>\n".encode()).hexdigest(),
        }
        return E.lrm_rsc_op({fact: str(value) for fact, value in facts.items()})

    record = E.lrm_resource({it: primitive.get(it) for it in ("id", "class", "provider", "type")})
    if not is_running:
        record.append(action("monitor", 0, _NOT_RUNNING, given))
        return record
    monitor = primitive.find("operations/op[@name='monitor']")
    interval, timeout = (int(monitor.get(it).rstrip("s")) * 1000 for it in ("interval", "timeout"))
    record.append(action("start", 0, 0, given))
    record.append(action("monitor", interval, 0, given | {"CRM_meta_timeout": str(timeout)}))
    return record
