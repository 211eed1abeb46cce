"""Names of VMs: their Pacemaker resources, and several names in one argument."""

from __future__ import annotations

import hashlib
import re

VM_PREFIX = "vm-"
"""How the id of a VM's resource starts. Use it in regular expressions and XPath only."""

_SELECTOR = re.compile(r"^(tag|tier|host):|[*?\[]")
_MOST_TO_TYPE = 3


def vm_resource(name: str) -> str:
    """Return the id of the Pacemaker resource for the VM ``name``."""
    return f"{VM_PREFIX}{name}"


def vm_name_of(resource: str) -> str:
    """Return the VM's name in the id ``resource``. Any other id is returned unchanged."""
    return resource.removeprefix(VM_PREFIX)


def is_vm_resource(resource: str) -> bool:
    """Return True if the id ``resource`` has the form that kvmha gives to a VM's resource."""
    return resource.startswith(VM_PREFIX)


def names_in(given: str | list[str]) -> list[str]:
    """Return the names in an argument, each once: a list, or a text with commas."""
    return list(dict.fromkeys(given.replace(",", " ").split() if isinstance(given, str) else given))


def is_selector(word: str) -> bool:
    """Return True for ``web*``, ``tag:prod`` and the like, which no VM can have as its name."""
    return bool(_SELECTOR.search(word))


def confirms(confirm: str, names: str) -> bool:
    """Return True if ``confirm`` is exactly these ``names`` in any order, or their short form.

    A selector never confirms, because it could match other VMs than the user has seen.
    """
    return {*names_in(confirm)} == {*names_in(names)} or confirm == confirmation(names)


def confirmation(names: str) -> str:
    """Return the value of ``confirm`` to propose: a few ``names``, or a short form of many."""
    listed = sorted(names_in(names))
    if len(listed) <= _MOST_TO_TYPE:
        return names
    return f"{len(listed)}-vms-{hashlib.sha256(','.join(listed).encode()).hexdigest()[:6]}"
