"""Renaming a VM.

It is a job, because within a deployment each step would have to plan for files and resources under
two names. The CIB never has both resources, and at most one name has an XML. Whatever is derived
from the name, such as the UUID or the directory of backups, uses the first of ``former_names``. So
a rename needs no NAS, and rewrites no backup.
"""
