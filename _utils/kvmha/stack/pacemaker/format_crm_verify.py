"""What ``crm_verify --verbose`` prints of a CIB, as Pacemaker 2 and 3 write it."""

from __future__ import annotations

import re

# Of Pacemaker 2.1, 3.0.0 and 3.0.3, which has "may need attention" where it only warns.
_HAS_ERRORS = re.compile(r"Errors found|\(with errors\)|^Configuration invalid$", re.MULTILINE)
_OF_LATER = "greater than our own"  # the CIB's feature set
_NO_ERROR = re.compile(r"(\(\w+\)\s+)?(warning|INFO|DEBUG|WARNING):")
_HEAD = re.compile(r"^(\(\w+\)\s+)?(\S*:\d+: )?(error: )?")
# What is called an error, and is of the state that the cluster is in.
_OF_STATE = re.compile(r"scheduled for unclean node \(bug\?\)|might be active on \d+ nodes")
# Lines that say no more than that there are errors.
_NOISE = (
    *("crm_verify: Errors found", "Configuration invalid"),
    *("-V may provide", "CIB did not pass schema"),
)


def is_of_later(output: str) -> bool:
    """Tell whether the CIB is of a later Pacemaker: then 3 aborts, and 2 finds no errors."""
    return _OF_LATER in output


def errors(output: str) -> list[str]:
    """Return the errors, each once; warnings are of the cluster's state, not of its CIB."""
    if not _HAS_ERRORS.search(output) or is_of_later(output):
        return []
    lines = [
        _HEAD.sub("", line.strip()) for line in output.splitlines() if not _NO_ERROR.match(line)
    ]
    listed = [line for line in dict.fromkeys(lines) if line and not line.startswith(_NOISE)]
    if listed and all(map(_OF_STATE.search, listed)):
        return []
    listed = [line for line in listed if not _OF_STATE.search(line)]
    return listed or lines[:1] or [output]
