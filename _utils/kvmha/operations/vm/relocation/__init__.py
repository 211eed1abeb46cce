"""Moving a whole VM to another filesystem.

A move takes hours, its host can fail at any time, and no rename is atomic across two filesystems.
So the parameter ``config`` of the VM's resource decides which folder is current, whatever the
pillar specifies. A running QEMU, swtpm or virtlogd cannot be given another variable store, TPM
folder or log, so a VM with one of these is stopped for the switch.
"""
