"""The parts of the address of a change, such as ``cib:primitive/vm-db1/meta/priority``."""

from __future__ import annotations

import re
from typing import NamedTuple

NODE = "corosync.conf:nodelist.node"
PRIMITIVE, CONSTRAINT = "cib:primitive", "cib:constraint"
LIVE = "domain:live"  # a change to the running VM
BACKUPS = "backups"  # the schedule of a VM

_OBJECT = r"(?P<name>[^:@]*)(?::(?P<type>live)(?=:))?:?(?P<key>.*)"
# Names of disks may contain colons, so their keys are listed.
_DISK = r"(?P<name>.*?)(?::(?P<key>header|cluster|slots|journals|stack|slot\[.*\]))?"
_FORMS = {
    **dict.fromkeys(("domain", "adopt", "failover", "network", "pool"), _OBJECT),
    **dict.fromkeys(("sbd", "ocfs2", "gfs2"), _DISK),
    "cib": r"(?P<type>[^/@]*)/?(?P<name>[^/@]*)/?(?P<key>.*)",
    "corosync.conf": r"(?:(?P<type>nodelist\.node)\[(?P<name>[^]]+)\]\.?)?(?P<key>.*)",
    "cluster": r"(?:(?P<name>.*)\.)?(?P<key>.*)",
    "master": r"(?P<type>\w+)\[(?P<name>.*)\]",
    "sysconfig": r"(?P<name>.*):(?P<key>.*)",
}


class Address(NamedTuple):
    """The ``kind`` of an object, its ``name``, and the ``key`` of a value in it.

    The example above is ``("cib:primitive", "vm-db1", "meta/priority")``. The key is empty for the
    whole object, and begins with ``@`` for an attribute of the object itself.
    """

    kind: str
    name: str = ""
    key: str = ""

    @classmethod
    def parse(cls, text: str) -> Address:
        """Return the parts of ``text``; in a form that is not listed, all is the name."""
        system, _, rest = text.partition(":")
        match = re.fullmatch(_FORMS[system], rest) if system in _FORMS else None
        parts = match.groupdict("") if match else {"name": rest}
        kind = f"{system}:{parts['type']}" if parts.get("type") else system
        return cls(kind, parts["name"], parts.get("key", ""))

    @property
    def system(self) -> str:
        """The first word of the kind, such as ``cib``."""
        return self.kind.partition(":")[0]

    @property
    def element(self) -> str:
        """The first word of the key: ``disk`` of ``disk[vdb].source@dev``."""
        return re.split(r"[\[.@/]", self.key)[0]

    @property
    def label(self) -> str:
        """What tells that element from others: ``vdb``."""
        return self.key.partition("[")[2].partition("]")[0]
