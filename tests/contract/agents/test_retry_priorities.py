"""The agent Retry on a CIB file, where VMs have taken the memory of one that failed everywhere."""

from __future__ import annotations

import os
import re
import subprocess

import pytest
from lxml.builder import E

from kvmha.core import files
from kvmha.core.xml_text import text_of
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources.agents.retry import SCRIPT
from tests.contract.stack.resources.test_room import Site, vm
from tests.support.small_tmpfs import fill, tmpfs

STANDINS = {"logger": "#!/bin/sh\n", "attrd_updater": '#!/bin/sh\necho "$4"\n'}


def install(folder, root, **more):
    for name, text in {**STANDINS, "Retry": SCRIPT, "cib": text_of(root), **more}.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)


def lifted(folder, memory=3600, pause=0, uptime=1000):
    files.write(folder / "proc/uptime", f"{uptime}.00 0.00\n")
    settings = {
        "KVMHA_ROOT": str(folder),
        "PATH": f"{folder}:{os.environ['PATH']}:/usr/sbin",
        "CIB_file": str(folder / "cib"),
        "KVMHA_RUN": str(folder / "run"),
        "OCF_RESKEY_CRM_meta_on_node": "ha-host1",
        "OCF_RESKEY_pause": str(pause),
        "OCF_RESKEY_memory": str(memory),
    }
    argv = ["sh", "-c", "Retry start; Retry round; true"]
    return len(set(subprocess.check_output(argv, env=os.environ | settings).split()))


@pytest.mark.parametrize(
    ("own", "others", "default", "hosts"),
    [(9, None, None, 1), (10, 9, 20, 1), (9, 9, None, 0), (9, None, 9, 0)],
)
def test_only_lower_priorities_give_way_and_only_once(  # noqa: PLR0917
    example, tmp_path, own, others, default, hosts
):
    keys = {"priority": others} if others else {}
    vms = [vm(f"b{host}", 32, host, **keys) for host in (1, 2, 3)]
    vms.append(vm("a", 32, 1, priority=own, stopped=True))
    words = {"cib": {"rsc_defaults": {"priority": default}}} if default else {}
    root = cib.parse(Site(example("lab"), tmp_path, vms, **words).text)
    root.find(".//primitive[@id='vm-a']//*[@name='target-role']").set("value", "Started")
    for state in root.iterfind("status/node_state"):
        name = state.get("uname")
        count = E.nvpair(id=f"n-{name}", name="fail-count-vm-a#start_0", value="INFINITY")
        state.append(E.transient_attributes(E.instance_attributes(count, id=name), id=name))
    if not hosts:  # at equal priority, only a rule pushes a VM aside
        rule = {"rsc": "vm-b1", "with-rsc": "vm-a", "score": "-INFINITY"}
        for host in (1, 2, 3):
            rule |= {"id": f"apart{host}", "rsc": f"vm-b{host}"}
            root.find("configuration/constraints").append(E.rsc_colocation(rule))
    install(tmp_path, root)
    assert lifted(tmp_path) == hosts
    if hosts:
        assert not lifted(tmp_path)
        assert lifted(tmp_path, memory=0)


def test_vms_that_run_again_cost_no_query_each(example, tmp_path):
    root = cib.parse(Site(example("lab"), tmp_path, [vm(name, 1, 1) for name in "abc"]).text)
    state = root.find("status/node_state[@uname='ha-host1']")
    state.append(E.transient_attributes(counts := E.instance_attributes(id="a"), id="a"))
    standin = f'#!/bin/sh\necho >> {tmp_path}/queries\nexec /usr/sbin/cibadmin "$@"\n'
    queries = set()
    for name in "abc":
        counts.append(E.nvpair(id=f"n-{name}", name=f"fail-count-vm-{name}#monitor_1", value="1"))
        install(tmp_path, root, cibadmin=standin, queries="")
        assert not lifted(tmp_path)
        queries.add((tmp_path / "queries").read_text())
    assert len(queries) == 1


def test_full_filesystems_do_not_end_the_retries(example, tmp_path, monkeypatch):
    monkeypatch.setenv("CIB_shadow_dir", str(tmp_path / "run"))  # stands for /var/lib/pacemaker/cib
    vms = [vm("b", 1, 1), vm("a", 1, 1, stopped=True)]
    root = cib.parse(Site(example("lab"), tmp_path, vms).text)
    install(tmp_path, root)
    with tmpfs(tmp_path / "run") as folder:
        assert not lifted(tmp_path)
        fill(folder)
        count = E.nvpair(id="n", name="fail-count-vm-a#start_0", value="INFINITY")
        values = E.transient_attributes(E.instance_attributes(count, id="a"), id="a")
        root.find("status/node_state").append(values)
        install(tmp_path, root)
        assert not lifted(tmp_path, pause=1)
        assert lifted(tmp_path, pause=1, uptime=1001) == 1


def test_a_round_that_was_ended_is_continued_at_the_next_vm(example, tmp_path):
    vms = [vm("c", 1, 1), *(vm(name, 1, 1, stopped=True) for name in "ab")]
    root = cib.parse(Site(example("lab"), tmp_path, vms).text)
    counts = [E.nvpair(id=it, name=f"fail-count-vm-{it}#start_0", value="INFINITY") for it in "ab"]
    values = E.transient_attributes(E.instance_attributes(*counts, id="n"), id="n")
    root.find("status/node_state").append(values)
    ends_the_round = f'#!/bin/sh\necho "$6" >> {tmp_path}/journal; kill -9 $(ps -o ppid= $PPID)\n'
    install(tmp_path, root, logger=ends_the_round)
    for _ in range(3):
        lifted(tmp_path)
    assert re.findall(r"failures of vm-(.)", (tmp_path / "journal").read_text()) == list("aba")
