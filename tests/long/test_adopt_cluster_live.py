"""Clusters that crmsh and pcs have built are taken over, and then improved as the advice says."""

from __future__ import annotations

import pytest

from tests.cluster.story import DAEMONS
from tests.long.day_two import OFFER, edited, run
from tests.long.other_tools import BUILT, install

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


@pytest.fixture(scope="module", autouse=True, params=list(BUILT))
def built(request, story, tmp_path_factory):
    install(story, request.param, tmp_path_factory.mktemp("packages"))
    for node, command in BUILT[request.param]:
        story.nodes[node].run(command)


def test_the_preview_warns_of_a_failed_resource(story):
    node = story.nodes[0]
    names = ",".join(node.run("crm_node --partition").stdout.split())
    primitive = '<primitive id="broken" class="ocf" provider="heartbeat" type="IPaddr2"/>'
    node.run(f"cibadmin --create --scope resources --xml-text '{primitive}'; crm_resource --wait")
    shown = run(story, f"adopt {names} test=True")
    node.run("crm_resource --delete -r broken -t primitive; crm_resource --cleanup")
    assert "warning: resource broken has failed" in shown


def test_its_pillar_plans_to_nothing(story):
    path = story.lab.paths.salt / "srv/pillar/kvmha.sls"
    path.unlink(missing_ok=True)
    story.nodes[0].run("crm_resource --wait")
    before = story.fingerprint(), story.everywhere(DAEMONS)
    names = story.nodes[0].run("crm_node --partition").stdout.split()
    adopt = f"adopt {','.join(names)} confirm=old"
    assert "Salt does not look for pillars" in run(
        story, f"{adopt} path={story.lab.paths.salt}/elsewhere.sls"
    )
    run(story, f"{adopt} path={path}")
    assert "hunter2" not in path.read_text()
    assert "Nothing to change" in run(story, "plan")
    assert "mail" in run(story, "status silent=20")
    assert (story.fingerprint(), story.everywhere(DAEMONS)) == before


@pytest.mark.disrupts(vms=["mail"])
def test_maintenance_and_patch_move_its_vm(story):
    host = story.host_of("mail")
    is_live = story.succeeds(host, "command -v crm")
    starts = story.nodes[0].run("grep -c 'boot kvmha' /srv/store/mail.log").stdout
    command = f"maintenance {host} confirm={host} allow=resource_restart"
    run(story, command)
    assert story.host_of("mail") not in (None, host)
    run(story, f"{command} end=True")
    story.lab.node(story.host_of("mail")).run(OFFER.format(script="true"))
    run(story, "patch confirm=old allow=resource_restart")
    assert "2" in story.everywhere("dpkg-query -Wf '${Version}' probe").values()
    assert story.host_of("mail") == host
    assert (
        story.nodes[0].run("grep -c 'boot kvmha' /srv/store/mail.log").stdout == starts
    ) == is_live
    assert "Nothing to change" in run(story, "plan")


@pytest.mark.disrupts(vms=["mail"])
def test_its_advice_can_be_followed(story):
    with edited(story) as pillar:
        del pillar["as_found"]
    run(story, "deploy allow=cluster_stop")
    assert "Nothing to change" in run(story, "plan")
    assert "hunter2" in story.nodes[0].run("crm_resource -r app -g passwd").stdout
    assert story.host_of("mail")
