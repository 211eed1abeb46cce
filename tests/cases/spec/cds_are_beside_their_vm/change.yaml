vms[0].cdrom: /root/leap.iso
