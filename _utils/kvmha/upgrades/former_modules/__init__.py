"""The programs that the units of releases up to 1.1 name, such as ``kvmha.monitoring.system``.

This folder is on the path of ``kvmha``. A host has the new code before it has the new units.
"""
