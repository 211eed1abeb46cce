vms[0].cdrom: /srv/dbstore/iso/leap.iso
