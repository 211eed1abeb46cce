"""The real crm_mon tells a VM that is stopped on purpose from one that is down."""

from __future__ import annotations

import time

from lxml import etree

from kvmha.core.runner import Runner
from kvmha.stack.notifications.look import Look
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.settings import put
from kvmha.stack.resources.transition import steering

CIB = """<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config/><nodes><node id="1" uname="one"/></nodes>
<resources>{}</resources><constraints/></configuration><status/></cib>"""
VM = '<primitive id="vm-{}" class="ocf" provider="kvmha" type="VirtualDomain"/>'


def test_a_stop_and_a_restart_are_on_purpose_until_the_ban_expires(tmp_path):
    root = etree.fromstring(CIB.format("".join(map(VM.format, "abcd"))))
    put(root.find(".//primitive"), "meta_attributes", "target-role", "Stopped")
    steering.keep_stopped(root, "vm-b", time.time() + 600)
    steering.keep_stopped(root, "vm-c", time.time() - 600)
    (tmp_path / "cib.xml").write_bytes(etree.tostring(root))
    status = pacemaker.status(Runner(), str(tmp_path / "cib.xml"))
    assert Look.of(0.0, status, "").down == ["c", "d"]
