"""The modules that the systemd units of releases up to 1.1 run, such as the backup timer's.

A host gets the new code before the new units: at the first plan if it has release 1.0, and with the
first of its services if it has 1.1. So this folder is on the path of the package ``kvmha``.
"""
