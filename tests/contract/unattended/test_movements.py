"""The history of a VM that is probed again, by the real crm_mon on a simulated CIB."""

from __future__ import annotations

from kvmha.core import xml_text
from kvmha.core.runner import Runner
from kvmha.stack.notifications.events import Memory
from kvmha.stack.notifications.look import Look
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load
from kvmha.unattended.watcher.movements import movements, with_unseen
from tests.support.real.simulated import Simulated


def test_a_refresh_is_not_recorded_and_a_stop_is(example, tmp_path):
    cluster, memory = Simulated(load(example("lab")), tmp_path), Memory(0)

    def news():
        (path := tmp_path / "cib.xml").write_text(cluster.text)
        look = Look.of(1, pacemaker.status(Runner(), str(path)), "")
        return [it.sentence for it in movements(with_unseen(look, memory), memory)], look

    cluster.happens()
    host = cluster.where["vm-web1"]
    assert news()[0] == []

    root = cib.parse(cluster.text)
    for history in root.xpath("//lrm_resource[@id='vm-web1']"):
        history.getparent().remove(history)
    cluster.text = xml_text.text_of(root)
    sentences, look = news()
    assert (sentences, look.places) == ([], {})

    probe = [f"--op-inject=vm-web1_monitor_0@{host}=0", f"--save-input={tmp_path}/probed.xml"]
    Runner().run(["crm_simulate", "--xml-pipe", *probe], stdin=cluster.text)
    cluster.text = (tmp_path / "probed.xml").read_text()
    sentences, look = news()
    assert (sentences, look.last_actions["web1"]) == ([], {host: "probe"})

    cluster.set_option("vm-web1", "target-role", "Stopped")
    cluster.happens()
    assert news()[0] == [f"VM web1 has stopped on {host}, on request."]
