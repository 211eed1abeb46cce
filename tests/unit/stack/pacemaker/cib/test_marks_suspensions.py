"""The attribute that suspends a VM's checks outlasts the VM."""

from __future__ import annotations

from lxml import etree

from kvmha.stack.pacemaker.cib.marks import marks

CIB = """<cib><configuration><resources><primitive id="vm-web1"/></resources></configuration>
<status><node_state uname="ha-host1" crmd="online" in_ccm="true" join="member">
  <transient_attributes><instance_attributes>
    <nvpair name="kvmha-unchecked-vm-web1" value="200"/>
    <nvpair name="kvmha-unchecked-vm-removed" value="200"/>
  </instance_attributes></transient_attributes>
</node_state></status></cib>"""


def test_a_removed_vm_has_no_suspended_checks():
    found = marks(etree.fromstring(CIB), now=100)
    assert [mark.event for mark in found] == ["the guest checks of web1 are suspended"]
