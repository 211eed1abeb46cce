"""Stand-ins for the daemons of Pacemaker 2.1. The programs that can work on a file are real."""

from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

from lxml import etree

from lab.model import CHECKOUT
from tests.sweep.machine import BOOTED, Answer, Call, Machine
from tests.sweep.namespaces import SHARED

HERE, TARGET, THIRD = HOSTS = ("ha-host1", "ha-host2", "ha-host3")
PENDING = 193
_NO_DAEMON = Answer("", 102, "Could not connect: Transport endpoint is not connected\n")
_QUORUM = (
    CHECKOUT / "tests/cases/program_output/corosync-quorumtool/2.4.6_quorate/output.txt"
).read_text()


class StandinPacemaker:
    def __init__(self, machine: Machine, cib: str) -> None:
        self.cib: Any = etree.fromstring(cib)
        self.attributes: dict[tuple[str, str], str] = {}  # by name and host
        self.probes: list[tuple[str, str]] = []  # that are due: resource and host
        self._call_id = 100
        self._digest = self.cib.xpath("string(//*[@id='vm-web1_last_0']/@op-digest)")
        for name in ("cibadmin", "crm_mon"):
            machine.stand_in(name, self._on_file, _NO_DAEMON)
        machine.stand_in("crm_simulate", self._on_file)
        machine.stand_in("attrd_updater", self._attrd_updater, _NO_DAEMON)
        machine.stand_in("crm_resource", self._crm_resource, _NO_DAEMON)
        machine.stand_in("crm_node", Answer(" ".join(HOSTS) + " \n"), _NO_DAEMON)
        no_corosync = Answer("", 1, "Cannot initialize CMAP service\n")
        machine.stand_in("corosync-quorumtool", Answer(_QUORUM), no_corosync)

    def having(self, prefix: str) -> set[str]:
        return {host for name, host in self.attributes if name.startswith(prefix)}

    def set(self, name: str, value: str, host: str = HERE, private: bool = False) -> None:
        """Set a node attribute; an empty value deletes it."""
        self.attributes[name, host] = value
        self.delete(f"//node_state[@uname='{host}']//nvpair[@name='{name}']")
        if not value:
            del self.attributes[name, host]
        elif not private:
            number = str(HOSTS.index(host) + 1)
            values = _child(self._node(host), "transient_attributes", number)
            values = _child(values, "instance_attributes", f"status-{number}")
            _child(values, "nvpair", f"status-{number}-{name}", name=name, value=value)

    def record(self, resource: str, action: str, status: int, host: str = HERE) -> None:
        """Write an action of the VM into the history, as the controller does."""
        self._call_id += 1
        agent = dict(self.cib.find(f".//primitive[@id='{resource}']").attrib)
        history = _child(self._node(host).find("lrm/*"), "lrm_resource", resource, **agent)
        expected, state = (7 if action == "monitor" else 0), (-1 if status == PENDING else 0)
        key = f"1:{self._call_id}:{expected}:{'x' * 36}"
        words = {
            "operation_key": f"{resource}_{action}_0", "operation": action, "transition-key": key,
            "transition-magic": f"{state}:{status};{key}", "on_node": host,
            "call-id": state or self._call_id, "rc-code": status, "op-status": state,
            "interval": 0, "last-rc-change": BOOTED + self._call_id, "exec-time": 100,
            "op-digest": self._digest, "crm_feature_set": self.cib.get("crm_feature_set"),
        }  # fmt: skip
        names = ["last"]
        if action == "migrate_to":
            names = [action]
            words |= {"migrate_source": host, "migrate_target": TARGET}
        if status not in (expected, PENDING):
            names.append("last_failure")
            if action != "monitor":
                self.set(f"fail-count-{resource}#{action}_0", "INFINITY", host)
        for name in names:
            _child(history, "lrm_rsc_op", f"{resource}_{name}_0", **words)

    def delete(self, xpath: str) -> None:
        for element in self.cib.xpath(xpath):
            element.getparent().remove(element)

    def _node(self, host: str) -> Any:
        return self.cib.find(f"status/node_state[@uname='{host}']")

    def _attrd_updater(self, call: Call) -> Answer:
        name, host = call.option("--name"), call.option("--node", "OCF_RESKEY_CRM_meta_on_node")
        if "--query" not in call.args:
            value = call.option("--update", "--update-both")
            self.set(name, value, host or HERE, "--private" in call.args)
            return Answer()
        hosts = HOSTS if "--all" in call.args and not host else [host or HERE]
        values = {host: self.attributes.get((name, host)) for host in hosts}
        lines = [f'name="{name}" host="{host}" value="{it}"\n' for host, it in values.items() if it]
        absent = Answer("", 105, f"Could not query value of {name}: attribute does not exist\n")
        return Answer("".join(lines)) if lines else absent

    def _crm_resource(self, call: Call) -> Answer:
        assert "--refresh" in call.args, call.args
        resource, host = call.option("--resource", "-r"), call.option("--node")
        self.delete(f"//node_state[@uname='{host}']//lrm_resource[@id='{resource}']")
        for name, _ in list(self.attributes):
            if name.startswith(f"fail-count-{resource}#"):
                self.set(name, "", host)
        self.probes.append((resource, host))
        return Answer()

    def _on_file(self, call: Call) -> Answer | None:
        """Run the real program, unless another case has asked the same about the same CIB."""
        copy = call.option("--xml-file", "CIB_file")
        if "--xml-pipe" in call.args or (copy and not Path(copy).is_file()):
            return None
        before = Path(copy).read_text() if copy else etree.tostring(self.cib).decode()
        file = Path("/run/cib.xml")
        argv = [f"/usr/sbin/{call.name}", *(str(file) if it == copy else it for it in call.args)]
        known = SHARED / hashlib.sha1(f"{argv}{before}".encode()).hexdigest()
        if not known.exists():
            file.write_text(before)
            env = {"CIB_file": file, "CIB_shadow_dir": "/tmp"}
            done = subprocess.run(
                argv, env=env, input="", capture_output=True, text=True, check=False
            )
            after = re.sub(r' cib-last-written="[^"]*"', "", file.read_text())
            draft = SHARED / os.urandom(8).hex()
            change = "" if after == before else after
            draft.write_text(json.dumps([done.stdout, done.returncode, done.stderr, change]))
            draft.rename(known)
        *answer, change = json.loads(known.read_text())
        if change and copy:
            Path(copy).write_text(change)
        elif change:
            self.cib = etree.fromstring(change)
        return Answer(*answer)


def _child(parent: Any, tag: str, identity: str, **words: object) -> Any:
    found = parent.find(f"{tag}[@id='{identity}']")
    child = etree.SubElement(parent, tag, id=identity) if found is None else found
    child.attrib.update({name: str(value) for name, value in words.items()})
    return child
