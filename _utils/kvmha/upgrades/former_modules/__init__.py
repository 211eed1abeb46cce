"""Keeps the module names working that the systemd units of releases up to 1.1 run.

During an upgrade, a host gets the new code while it still has the old units, such as the backup
timer. From release 1.0, the code arrives with the first plan. From release 1.1, it arrives when the
first of the host's services is updated. This folder is on ``kvmha.__path__``, so the old units
still find their modules.
"""
