vms[0].cdrom: /srv/vmstore/iso/leap.iso
