"""A VM as VMware exports it, and a node with a cluster filesystem that imports it."""

from __future__ import annotations

import hashlib
import io
import tarfile
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import yaml

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.schema.written import yaml_line
from kvmha.operations.vm.importing import desired, on_node
from kvmha.operations.vm.importing.desired import Request, Survey
from kvmha.stack import node_calls
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.definition import definition
from tests.conftest import ROOT
from tests.support.real import disks

CASES = ROOT / "tests/cases/import"
OVF = (CASES / "vsphere.ovf").read_text(encoding="utf-8")
VMX = (CASES / "workstation.vmx").read_text(encoding="utf-8")
BOOTS_DATA = OVF.replace(
    "</VirtualSystem>", '<vmw:BootOrderSection vmw:instanceId="6" vmw:type="disk"/></VirtualSystem>'
)
# The generation ID was read in a guest, on VMware and on QEMU: qemu-devel, 29 September 2021.
IDENTITY = {
    "uuid.bios": "42 1f 24 5c 7f a8 60 fa-6a f6 a4 63 51 ce d0 eb",
    "virtualHW.version": "13",
    "vm.genid": "-8536691797830587195",
    "vm.genidX": "-1723453263670062919",
}
UUID, GENID = "5c241f42-a87f-fa60-6af6-a46351ced0eb", "09512cc5-940a-8987-b950-f54f631015e8"


def vmx_with(keys: dict[str, str]) -> str:
    return VMX + "".join(f'{key} = "{value}"\n' for key, value in keys.items())


def ovf_with(keys: dict[str, str], ovf: str = OVF) -> str:
    more = "".join(f'<vmw:ExtraConfig vmw:key="{k}" vmw:value="{v}"/>' for k, v in keys.items())
    return ovf.replace("<vmw:Config ", f"{more}<vmw:Config ")


def vmdk(raw: Path, path: Path, subformat: str = "streamOptimized") -> Path:
    options = ["-f", "raw", "-O", "vmdk", "-o", f"subformat={subformat}"]
    disks.run("qemu-img", "convert", *options, str(raw), str(path))
    return path


def manifest(members: dict[str, bytes]) -> bytes:
    lines = (f"SHA256({n})= {hashlib.sha256(data).hexdigest()}\n" for n, data in members.items())
    return "".join(lines).encode()


def ova(path: Path, members: dict[str, bytes], *more: tarfile.TarInfo) -> Path:
    with tarfile.open(path, "w") as archive:
        for name, data in members.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
        for entry in more:
            archive.addfile(entry)
    return path


@dataclass
class Importer:
    """A node whose cluster filesystem is ``store``; sources lie in ``inbox``."""

    pillar: dict[str, Any]
    store: Path
    lines: list[str] = field(default_factory=list)

    @classmethod
    def make(cls, pillar: dict[str, Any], store: Path, monkeypatch: Any) -> Importer:
        (store / "inbox").mkdir(parents=True)
        pillar["storage"]["filesystems"][0]["mount"] = str(store)
        monkeypatch.setattr(host, "mounts", lambda: {str(store): {"device": "x", "type": "ocfs2"}})
        return cls(pillar, store)

    @property
    def inbox(self) -> Path:
        return self.store / "inbox"

    def ask(self, function: Any, *args: Any) -> Any:
        """Call ``function`` with the arguments and the result as plain data, as Salt does."""
        here = node_calls.NodeContext(Runner(), load(self.pillar), "ha-host1", self.lines.append)
        entry, call = node_calls.request(function, *args)
        answer = node_calls.answer(here, entry.partition(".")[2], **call)
        return node_calls.result(function, answer)

    def survey(self, path: Path, **more: Any) -> Survey:
        return self.ask(on_node.survey, Request(str(path), filesystem="vmstore", **more))

    def run(self, path: Path, **more: Any) -> dict[str, Any]:
        """Import ``path``; return the entry as the pillar reads it after it was printed."""
        survey, request = (
            self.survey(path, **more),
            Request(str(path), filesystem="vmstore", **more),
        )
        done = self.ask(on_node.convert, replace(request, name=survey.name), survey.stamp)
        places = [{"bridge": "br0"} for _ in survey.machine.cards]
        return yaml.safe_load(yaml_line(desired.entry(done, "vmstore", places, done.imported)))

    def deploy(self, entry: dict[str, Any]) -> Plan:
        """Do what a deployment does to the files of the VM ``entry``."""
        cluster = load(self.pillar | {"vms": [*self.pillar["vms"], entry | {"type": "qemu"}]})
        minion = definition.Minion("ha-host1", str, str, print, lambda _task: print)
        return definition.apply(Runner(), minion, cluster, cluster.vms[-1], None, live=False)
