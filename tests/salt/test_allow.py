"""What a refusal says to type is followed to its end: from salt-run to the states of a node."""

from __future__ import annotations

import shlex

import pytest
import salt.loader
import salt.minion
from salt.utils.args import parse_input

from kvmha.core.allowance import Allowance
from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.stack.handlers import document_cib
from tests.salt.conftest import MASTER
from tests.salt.test_sls import compiled

RESTART = Disruption.RESOURCE_RESTART
MEMORY = Plan((Change(Action.UPDATE, "domain:web1:memory", "32MiB", "48MiB", RESTART),))
TOKEN = Plan((Change(Action.UPDATE, "corosync.conf:nodelist", "3", "2", Disruption.CLUSTER_STOP),))


def run_pillar(line, make_opts, monkeypatch):
    """Return the pillar that the runner in the command ``line`` gives to the orchestration."""
    name, *arguments = shlex.split(line)[1:]
    given = {}

    def orchestrate(_sls, pillar=None):
        given.update(pillar or {})
        return {"data": {"master": {}}}

    function = salt.loader.runner(make_opts(MASTER, {}), context={})[name]
    module = function.func.__wrapped__.__globals__
    monkeypatch.setitem(module, "__salt__", {"state.orchestrate": orchestrate})
    args, kwargs = salt.minion.load_args_and_kwargs(function, parse_input(arguments), {})
    function(*args, **kwargs)
    return given


@pytest.mark.parametrize("plan", [MEMORY, TOKEN], ids=["one VM", "the cluster"])
def test_command_of_a_refusal_permits_the_change_on_nodes(
    plan, example, make_opts, compiler, monkeypatch
):
    with pytest.raises(Refused) as refused:
        plan.refuse_above("reload")
    line = "salt-run" + str(refused.value).partition("salt-run")[2].partition(";")[0]
    pillar = {"kvmha": example("lab")}
    run = run_pillar(line, make_opts, monkeypatch)
    _, chunks = compiled(compiler(MASTER, pillar | run, test=False), "kvmha")
    handed = [chunk.get("pillar") for chunk in chunks if chunk["fun"] == "states_applied"]
    assert handed and all(handed)
    for own in handed:
        node = salt.loader.minion_mods(make_opts("ha-host1", pillar | own), context={})
        answer = node["kvmha.names_plan"]()
        plan.refuse_above(Allowance.from_pillar(answer["allow"]))


def test_new_vm_without_its_xml_gets_no_resource_and_the_others_do(
    example, changed, modules, tmp_path
):
    document = changed(
        example("lab"),
        {
            "storage.filesystems[0].mount": str(tmp_path),
            "vms[1]": {"name": "db1", "memory": "1GiB", "disks": [{"file": "a", "size": "1GiB"}]},
        },
    )
    (tmp_path / "web1").mkdir()
    (tmp_path / "web1/web1.xml").write_text("<domain/>")
    loaded = modules("ha-host1", {"kvmha": document})
    node = loaded.pack["__pillar__"], loaded.pack["__grains__"]
    desired = document_cib.of_document(*node, None, "vms")
    assert desired.tree.xpath("//*[@id = 'vm-db1']")
    startable, waiting = document_cib.startable(*node, None)
    assert waiting == ("db1",)
    assert startable.tree.xpath("//*[@id = 'vm-web1']")
    assert not startable.tree.xpath("//@*[contains(., 'vm-db1')]")


def test_refused_vm_holds_up_no_other(example, compiler):
    _, chunks = compiled(compiler("ha-host1", {"kvmha": example("lab")}), "kvmha.node.vms")
    (cluster,) = [chunk for chunk in chunks if chunk["state"] == "pacemaker"]
    assert not [
        requisite for requisite in cluster.get("require", ()) if "libvirt_domain" in requisite
    ]
