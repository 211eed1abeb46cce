# Somebody edited the domain XML by hand.
changed: {}
facts:
  ha-host1:
    vms.ap1.xml: '/srv/vmstore/ap1/ap1.xml is not valid XML: Start tag expected (hint: repair the file, or move
      it away)'
  ha-host2:
    vms.ap1.xml: '/srv/vmstore/ap1/ap1.xml is not valid XML: Start tag expected (hint: repair the file, or move
      it away)'
  ha-host3:
    vms.ap1.xml: '/srv/vmstore/ap1/ap1.xml is not valid XML: Start tag expected (hint: repair the file, or move
      it away)'
